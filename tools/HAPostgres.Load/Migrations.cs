using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Migrates four databases concurrently: with the client and with plain EF Core, in session and in transaction pooling.</summary>
internal static class Migrations
{
    private const string Manifest = """
        {
          "name": "orders",
          "hosts": ["node1", "node2", "node3"],
          "postgres": {
            "roles": ["shop", "client_session", "plain_session",
              { "name": "client_transaction", "poolMode": "transaction" }, { "name": "plain_transaction", "poolMode": "transaction" }],
            "databases": ["shop",
              { "name": "client_session", "owner": "client_session" },
              { "name": "plain_session", "owner": "plain_session" },
              { "name": "client_transaction", "owner": "client_transaction" },
              { "name": "plain_transaction", "owner": "plain_transaction" }]
          },
          "pgbouncer": { "maxClientConnections": 500 },
          "haproxy": { "maxConnections": 500 },
          "patroni": { "resources": { "limits": { "cpus": 2, "memory": "2GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } }
        }
        """;

    private const string Build = """
        rm OrderContext.cs
        cp "$ROOT/tools/HAPostgres.Load/Migrator.cs.in" Program.cs
        for package in Microsoft.{AspNetCore.Identity.EntityFrameworkCore,EntityFrameworkCore.Design}@11.0.1 \
          OpenIddict.EntityFrameworkCore@7.10.1; do
          dotnet add package "${package%@*}" --version "${package#*@}" --no-restore
        done
        dotnet tool install dotnet-ef --version 11.0.1 --tool-path ../tools
        dotnet build
        DOTNET_ROOT=$(dirname "$(readlink -f "$(command -v dotnet)")") ../tools/dotnet-ef migrations add Initial --no-build
        dotnet build --no-restore
        """;

    /// <summary>Prints the migration's result and the longest transaction. The reader's 60 s start with the wait.</summary>
    private const string Contention = """
        hold 600
        pgbench --no-vacuum --time 90 --rate 2 --log --log-prefix $PGUSER.bench >/dev/null &
        bench=$!
        migrate Blocked >$PGUSER.log 2>&1 &
        migration=$!
        await "wait_event_type = 'Lock'"
        sleep 60
        psql -c "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'" >/dev/null
        wait $bench
        wait $migration && result=completed || result=failed
        awk -v result=$result '$3 > longest { longest = $3 } END { printf "%s, %.2f s", result, longest / 1e6 }' $PGUSER.bench.*
        """;

    private static readonly string[] s_modes = ["session", "transaction"];

    public static async Task RunAsync()
    {
        await using ApplicationSwarm shop = new(await ManifestSwarm.Boot(3), Manifest);
        await shop.Up(Build);

        const string Dump = @"pg_dump -U postgres --schema-only --no-owner -N hapostgres $PGUSER | grep -v 'restrict '";
        string member = await shop.Swarm.Lab.Container("node1", "orders_patroni-node1");
        await PrintAll(
            "Checksum of the schema, after three concurrent instances of the client or one of plain EF Core",
            $"""
            pgbench --initialize --quiet 2>/dev/null
            export -f migrate
            seq "$([[ $PGUSER == plain* ]] && echo 1 || echo 3)" | xargs -P 3 -I N bash -c 'migrate Tellers' >$PGUSER.log
            until docker exec {member} {Dump} | grep -A 6 'TABLE.*tellers (' | grep note >/dev/null; do ((SECONDS < 180)); done
            docker exec {member} {Dump} | md5sum
            """
        );
        await PrintAll("A reader holds the table for 60 s: the result, and the longest pgbench transaction", Contention);
        await PrintAll("One statement takes 45 s", "migrate Slow &>$PGUSER.log && echo completed || echo failed");

        string leader = await shop.Swarm.LeaderHost("node1", "node2", "node3");
        Task migrations = Task.WhenAll(s_modes.Select(mode => As($"client_{mode}", "hold 600; migrate Failover >$PGUSER.failover")));
        await shop.Bash("until [[ $(grep -ls 'did not get a lock' ./*.failover | wc -l) == 2 ]]; do ((SECONDS < 180)); sleep 0.1; done");
        (await shop.Swarm.Lab.Docker(leader, "kill", await shop.Swarm.Lab.Container(leader, $"orders_patroni-{leader}"))).Succeeded();
        await migrations;
        Console.WriteLine("\nThe client's migrations completed after the leader was killed between two attempts.");

        async Task PrintAll(string title, string script)
        {
            string[] roles = [.. from provider in (string[])["client", "plain"] from mode in s_modes select $"{provider}_{mode}"];
            string[] lines = await Task.WhenAll(roles.Select(async role => $"- {role}: {await As(role, script)}"));
            Console.WriteLine($"\n### {title}\n\n{string.Join('\n', lines)}");
        }

        async Task<string> As(string role, string script) =>
            (
                await shop.Bash(
                    $$"""
                    export PGHOST={{shop.Swarm.Lab.AddressOf("node1")}} PGPORT=6432 PGUSER={{role}} PGDATABASE={{role}}
                    export PGPASSWORD=$(sed -n "s/^ROLE_${PGUSER^^}_PASSWORD=//p" "$HAPOSTGRES_SECRETS/.env")
                    export CONNECTION="Host=$PGHOST:$PGPORT;Username=$PGUSER;Database=$PGUSER;Password=$PGPASSWORD;No Reset On Close=true"
                    migrate() { dotnet my-shop/bin/Debug/net11.0/my-shop.dll "${PGUSER%_*}" "$1" || return 1; }
                    await() { until [[ $(psql -Atc "SELECT 1 FROM pg_stat_activity WHERE $1") ]]; do ((SECONDS < 180)); sleep 0.5; done; }
                    hold() { psql -c "SELECT pg_sleep($1) FROM pgbench_branches" &>/dev/null & await "wait_event = 'PgSleep'"; }
                    {{script}}
                    """
                )
            ).Trim();
    }
}
