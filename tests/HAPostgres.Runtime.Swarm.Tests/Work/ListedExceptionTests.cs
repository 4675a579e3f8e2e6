using Npgsql;
using Xunit;

namespace HAPostgres.Cluster.Work;

/// <summary>Differences from a plain server that docs/connecting.md lists. If one of them disappears, update that page.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class ListedExceptionTests(DeployedCluster cluster)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_statement_that_is_canceled_while_it_waits_for_a_pooled_connection_runs_later()
    {
        Target pool = Target.PortsOf(cluster).Single(p => p.Port == cluster.Topology.PgBouncer.Port);
        await pool.Run("CREATE TABLE canceled (id int)");
        // A session gets its server connection with its first statement. One address cannot fill the pool, so the test pauses it.
        await using Session waiting = await pool.Open();
        await using NpgsqlCommand insert = new("INSERT INTO canceled VALUES (1)", waiting.Connection);
        Task<int> inserted;
        await OnConsole(pool, $"PAUSE {Target.Role}");
        try
        {
            inserted = insert.ExecuteNonQueryAsync(Cancel);
            await LabCluster.Until(() => AClientWaits(pool), "The statement does not wait for a server connection.");

            // This call returns after PgBouncer has handled the request.
            insert.Cancel();
        }
        finally
        {
            await OnConsole(pool, $"RESUME {Target.Role}");
        }

        Assert.Equal(1, await inserted.WaitAsync(Comparison.Bound, Cancel));
        Assert.Equal("1", await pool.Run("SELECT count(*) FROM canceled"));
        await pool.Run("DROP TABLE canceled");
    }

    /// <summary>Sessions are closed only if Patroni's restart outlasts the proxy's health checks, so the test only reports them.</summary>
    [LongFact]
    public async Task PostgreSQL_keeps_running_as_the_leader_if_only_Patroni_is_killed()
    {
        const string Server = "SELECT (pg_postmaster_start_time(), pg_is_in_recovery(), timeline_id)::text FROM pg_control_checkpoint()";
        const string KillPatroni = """
            for process in /proc/[0-9]*; do
              if grep --quiet --no-messages --line-regexp patroni "$process/comm"; then
                kill -KILL "${process#/proc/}" && echo killed
              fi
            done
            """;
        string leader = await cluster.LeaderHost();
        Target[] ports = [.. Target.PortsOf(cluster).Where(static p => p.Leader is null)];
        await using Session direct = await ports[0].Open(),
            pooled = await ports[1].Open();
        string before = await direct.Run(Server);
        Assert.Equal(before, await pooled.Run(Server));

        Assert.Equal("killed", (await Members.Exec(cluster, leader, "bash", "-c", KillPatroni)).Succeeded().Output.Trim());
        string[] isLeader = ["curl", "--fail", "--insecure", $"https://127.0.0.1:{cluster.Topology.Patroni.RestPort}/primary"];
        await LabCluster.Until(async () => (await Members.Exec(cluster, leader, isLeader)).ExitCode == 0, "Patroni did not lead again.");

        foreach ((Target port, Session session) in ports.Zip([direct, pooled]))
        {
            bool open = await Record.ExceptionAsync(() => session.Run("SELECT 1")) is null;
            TestContext.Current.TestOutputHelper!.WriteLine($"The session on {port} {(open ? "stayed open" : "was closed")}.");
            foreach (Target host in port.Hosts.Select((_, i) => port.StartingAt(i)))
            {
                await LabCluster.Until(async () => await Record.ExceptionAsync(() => host.Run("SELECT 1")) is null, $"{port} is closed.");
                Assert.Equal(before, await host.Run(Server));
            }
        }
    }

    private async Task<bool> AClientWaits(Target pool) =>
        (await OnConsole(pool, "SHOW CLIENTS"))
            .Split('\n')
            .Select(static l => l.Split('|'))
            .Any(static c => c.Contains(Target.Role) && c.Contains("waiting"));

    private async Task<string> OnConsole(Target pool, string command)
    {
        string console = $"host={pool.Hosts[0]} port={pool.Port} dbname=pgbouncer user={cluster.Topology.PgBouncer.AuthUser}";
        ShellResult result = await Shell.Run(
            "psql",
            ["--no-psqlrc", "--no-align", $"--command={command}", $"{console} sslmode=verify-full sslrootcert={pool.RootCertificate}"],
            Comparison.Bound,
            new Dictionary<string, string> { ["PGPASSWORD"] = LabCluster.Variable("PGBOUNCER_AUTH_PASSWORD") }
        );
        return result.Succeeded().Output;
    }
}
