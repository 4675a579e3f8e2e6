using System.Diagnostics;
using HAPostgres.Client;
using Npgsql;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>Runs the loop of docs/hosts.md. hapg is connected to node1 over SSH, and node3 has the repository and Prometheus.</summary>
internal sealed class HostsPatched : Scenario
{
    /// <summary>The lab's hosts have no sudo, package server or init system. A reboot stops Docker Engine, which ends the host.</summary>
    private const string Commands = """
        enable_ssh
        ssh() {
          case ${*:2} in
            *apt-get*) ;;
            'sudo reboot')
              on $1 pkill --exact dockerd
              (await "! on $1 true"; tests/lab/lab.sh start-engine $1; enable_ssh) &
              ;;
            *) on $1 sh -c "sudo() { \"\$@\"; }; ${*:2}" ;;
          esac
        }
        """;

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/hosts.md"));
        string loop = page.Split("```").Single(static block => block.Contains("sudo reboot", StringComparison.Ordinal))["sh".Length..];
        string[] before = await cluster.Members();
        await cluster.Psql("app", "SET ROLE app; CREATE TABLE patched (id int)");
        await using HAPostgresDataSource client = new(
            new(cluster.Topology, "app", new("app"), RecoveryEstimate.Of(cluster.Topology).HostLost),
            new()
            {
                ConnectionString =
                    $"{cluster.Login("app", cluster.Topology.PgBouncer.Port)};Pooling=true;Command Timeout=30;No Reset On Close=true",
            }
        );

        Task patching = cluster.Bash($"{Commands}\nexport DOCKER_HOST=ssh://deploy@{cluster.Lab.AddressOf("node1")}\n{loop}\nwait");
        int rows = 0;
        try
        {
            for (; !patching.IsCompleted; rows++)
            {
                Stopwatch clock = Stopwatch.StartNew();
                await client.RunAsync(
                    async (connection, cancel) =>
                    {
                        await using NpgsqlCommand insert = new($"INSERT INTO patched VALUES ({rows})", connection);
                        await insert.ExecuteNonQueryAsync(cancel);
                    }
                );
                if (clock.ElapsedMilliseconds > 500)
                    cluster.Log($"a write took {clock.ElapsedMilliseconds} ms");
                await Task.Delay(50);
            }
        }
        finally
        {
            await patching;
        }

        Assert.Equal($"{rows}|{rows}", await cluster.Psql("app", "SELECT count(*), count(DISTINCT id) FROM patched; DROP TABLE patched"));
        Assert.Empty(before.Intersect(await cluster.Members()));
        await cluster.Bash("for host in $hosts; do on $host docker logs $(container $host) 2>&1 | grep 'was shut down in recovery'; done");
    }
}

/// <summary>Kills both commands at each step, and asks for a second host while one is drained and while it is down.</summary>
internal sealed class DrainInterrupted : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string[] drain = ["drain", cluster.Leader, "--yes"],
            finish = [.. drain, "--finish"];
        await cluster.KillAt("move the leader", drain, static () => Task.Delay(3000));
        await cluster.KillAt("stop all tasks", drain, () => cluster.Bash("await 'docker node inspect --pretty $leader | grep Drain'"));
        await cluster.Bash("fails hapg drain $(other $leader) --yes");
        await cluster.Hapg(drain);
        Assert.Equal("", await cluster.Bash("on $leader docker ps --quiet"));
        Assert.Contains($"'drain {cluster.Leader} --finish'", (await cluster.TryHapg("doctor")).Output, StringComparison.Ordinal);
        foreach (string step in (string[])["run tasks", "wait for", "verify"])
            await cluster.KillAt(step, finish);
        await cluster.Hapg(finish);

        await cluster.Lab.KillEngine("node2");
        await cluster.Bash("await 'docker node ls | grep Unreachable'");
        await cluster.Writer.WaitForRows(20);
        (await cluster.TryHapg("drain", "node3", "--yes")).Refused(1, "cannot be taken out of service: node2: ");
        await cluster.Lab.StartEngine("node2");
        await cluster.WaitForRecovery();
    }
}
