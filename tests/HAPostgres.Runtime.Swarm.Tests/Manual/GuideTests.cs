using System.Text.RegularExpressions;
using HAPostgres.Cluster.Hosts;
using Xunit;

namespace HAPostgres.Cluster.Manual;

/// <summary>Causes each fault that a guide describes, and follows the guide. The hosts have the manual's firewall.</summary>
public sealed class GuideTests : IAsyncDisposable
{
    private const string Orders = "SELECT count(*), count(*) FILTER (WHERE item = 'later') FROM orders";

    private readonly Lazy<OperatorShell> _shell = new();

    private OperatorShell Shell => _shell.Value;

    public ValueTask DisposeAsync() => _shell.IsValueCreated ? Shell.DisposeAsync() : default;

    [LongFact]
    public async Task The_guides_work_as_written_and_show_current_output()
    {
        await Deploy();
        Guide recovery = new(Shell, "recovering-data.md"),
            incident = new(Shell, "incident.md"),
            replacement = new(Shell, "hosts.md", "Replace a lost host");

        await RecoverRowsAndTable(recovery);
        await RecoverDatabase(recovery);
        await RepairApplications(incident);
        await RepairHosts(incident);
        await ReplaceHost(replacement);

        Assert.Equal("4502|3", await Sql(Orders));
        string[] problems = [.. recovery.Problems, .. incident.Problems, .. replacement.Problems];
        Assert.True(problems is [], string.Join('\n', problems));
    }

    private async Task Deploy()
    {
        Shell.Manifest.Remove("monitoring");
        Shell.Lab.Environment["HAPG_LAB_DISK"] = "6G";
        await Shell.Boot(hosts: 4);
        await Shell.Bash("on node4 docker swarm leave; await 'docker node rm node4'; enable_ssh");
        await Shell.Bash("mkdir -p $work/project/artifacts; cp --archive $artifacts $work/project/artifacts");
        await RestrictSources(on: "$hosts", "node1", "node2", "node3");
        await Shell.Bash(Guide.AsOperator("hapg up --yes"));
    }

    private async Task RecoverRowsAndTable(Guide guide)
    {
        await Sql(
            """
            CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int, item text);
            INSERT INTO orders (customer, item) SELECT n % 10, 'tea' FROM generate_series(1, 5000) n;
            CREATE TABLE products (id int PRIMARY KEY);
            INSERT INTO products VALUES (1)
            """
        );
        // The search for the deletion runs as the superuser, and fails if this function captures its call.
        Shell.Variables["trap"] = "CREATE FUNCTION public.pg_get_wal_records_info(text, pg_lsn) RETURNS int RETURN 0";
        await Shell.Bash(Guide.AsOperator("hapg psql --user postgres -- --command \"$trap\""));
        await Shell.Bash("hapg backup; sleep 1");
        await Sql("DELETE FROM orders WHERE customer = 7");
        await Sql("SELECT pg_sleep(1); DROP TABLE products");
        await Sql("INSERT INTO orders (customer, item) VALUES (7, 'later'); UPDATE orders SET item = 'later' WHERE id = 1");

        await guide.Follow("Prerequisites");
        guide.Values["2027-01-05 09:11:53+00"] = Target(await guide.Follow("Find the time"), @"500 \| f");
        await guide.Follow("Restore a copy");
        await guide.Follow("Recover rows", until: "DELETE FROM");
        Assert.Equal("5001|2", await Sql(Orders));
        await guide.Follow("Recover rows");
        Assert.Equal("4501|2", await Sql(Orders));
        await guide.Follow("Recover a table");
        Assert.Equal("1", await Sql("SELECT id FROM products"));
        await guide.Follow("Drop the copy");
    }

    private async Task RecoverDatabase(Guide guide)
    {
        await Shell.Bash(Guide.AsOperator("sleep 1; hapg psql --user postgres -- --command 'DROP DATABASE shop (FORCE)'"));

        guide.Values["2027-01-05 09:20:41+00"] = Target(await guide.Follow("Recover a database", until: "hapg restore"), @"\d+ \| t");
        await guide.Follow("Recover a database");

        Assert.Equal("4501|2", await Sql(Orders));
    }

    private async Task RepairApplications(Guide guide)
    {
        await guide.Follow("Diagnose the cluster");

        await Shell.Bash("docker service rm orders_pgbouncer");
        await guide.Follow("Applications cannot connect");

        guide.Values["451"] = await QueueBehindIdleTransaction();
        await guide.Follow("Writes hang");
        await Shell.Bash("touch $work/released");
        Assert.Equal("4502|3", await Sql(Orders));

        await Sql("SELECT pg_sleep(2)");
        await guide.Follow("The database is slow");
    }

    private async Task RepairHosts(Guide guide)
    {
        await Shell.Bash(
            """
            leader=$(for host in $hosts; do sql $host "SELECT '$host' WHERE NOT pg_is_in_recovery()"; done | grep -o 'node.')
            hapg pause --yes
            on $leader docker kill $(container $leader)
            await '(hapg doctor || true) | grep "has no leader"'
            """
        );
        await guide.Follow("There is no leader");

        await Shell.Bash("on node2 sh -c 'cd /var/lib/patroni; ! fallocate --length 8G export.csv && ! cat /dev/zero >>export.csv'");
        await guide.Follow("A disk is full", until: "hapg deploy");
        await Shell.Bash("on node2 rm /var/lib/patroni/export.csv");
        await guide.Follow("A disk is full");

        await Shell.Bash("tests/lab/lab.sh kill-engine node1; await 'on node2 docker node ls | grep node1.*Down'");
        await guide.Follow("`hapg` cannot connect", until: "hapg status");
        await Shell.Bash("tests/lab/lab.sh kill-engine node3; await '! on node2 docker node ls'");
        await guide.Follow("`hapg` cannot connect", until: "hapg verify");
        // The lab has no systemd, which loads the firewall on a real host.
        await Shell.Bash(
            """
            tests/lab/lab.sh start-engine node1 node3
            for host in node1 node3; do on $host nft --file /etc/hapostgres.nft; done
            enable_ssh
            await 'hapg verify'
            """
        );
        await guide.Follow("`hapg` cannot connect");
    }

    private async Task ReplaceHost(Guide guide)
    {
        const string Heading = "Replace a lost host";
        await Shell.Bash("tests/lab/lab.sh kill-engine node2; await 'docker node ls | grep node2.*Down.*Unreachable'");

        await guide.Follow(Heading, until: "hapostgres.nft");
        await Shell.Bash("fails on node4 timeout 3 bash -c \": </dev/tcp/$HAPG_LAB_SUBNET.11/2377\"");
        await guide.Follow(Heading, until: "join-token");
        await RestrictSources(on: "node4", "node1", "node3", "node4");
        guide.Values["TOKEN"] = Regex.Match(await guide.Follow(Heading, until: "swarm join "), @"SWMTKN-\S+").Value;
        await guide.Follow(Heading, until: "hapg setup");
        await Shell.Bash("await 'docker node ls | grep node4.*Ready.*Reachable'");
        await guide.Follow(Heading);
    }

    /// <returns>The process ID of the session that holds the lock.</returns>
    private async Task<string> QueueBehindIdleTransaction()
    {
        await Shell.Bash(
            Guide.AsOperator(
                """
                shop() { hapg psql --user shop --database shop -- --no-align --tuples-only "$@"; }
                has() { shop --command "SELECT 'found' FROM pg_stat_activity WHERE $1" | grep found; }
                (echo 'BEGIN\; SELECT count(*) FROM orders;'; await "[[ -e $work/released ]]") 2>/dev/null | shop &>/dev/null &
                await "has \"state = 'idle in transaction' AND query LIKE '%orders%'\""
                shop --command 'ALTER TABLE orders ADD note text' &>/dev/null &
                await "has \"wait_event_type = 'Lock'\""
                shop --command "INSERT INTO orders (item) VALUES ('later')" &>/dev/null &
                await "has \"query LIKE 'INSERT%' AND now() - query_start > '10 s'\""
                """
            )
        );
        return await Sql("SELECT pid FROM pg_stat_activity WHERE state = 'idle in transaction' AND usename = 'shop'");
    }

    private Task<string> RestrictSources(string on, params string[] hosts)
    {
        Shell.Variables["procedure"] = FirewallProcedure.Steps(
            2,
            string.Join(',', hosts.Select(Shell.Lab.AddressOf)),
            Shell.Lab.ThisMachine
        );
        return Shell.Bash($"for host in {on}; do on $host bash -euc \"$procedure\"; done");
    }

    private async Task<string> Sql(string statement)
    {
        Shell.Variables["statement"] = statement;
        string script = Guide.AsOperator("hapg psql --user shop --database shop -- --no-align --tuples-only --command \"$statement\"");
        return (await Shell.Bash(script)).Trim();
    }

    /// <summary>The target in the newest row of the guide's search that has these other columns.</summary>
    private static string Target(string output, string columns) =>
        Regex.Matches(output, $@"(?m)^ (\S+ \S+) \| +{columns}$")[0].Groups[1].Value;
}
