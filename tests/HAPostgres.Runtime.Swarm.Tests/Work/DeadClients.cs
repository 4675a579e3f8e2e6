using System.Diagnostics;
using Xunit;

namespace HAPostgres.Cluster.Work;

/// <summary>Clients that hold a lock when their network link is cut. The test's output has the time until each lock is released.</summary>
internal sealed class DeadClients(DeployedCluster cluster, Target[] ports)
{
    public Task IdleInTransaction() => Cut(new(1, "is idle in a transaction", "", "wait_event = 'ClientRead'"));

    public Task Receiving() =>
        Cut(
            new(2, "receives a result", "COPY (SELECT repeat('x', 20000), pg_sleep(0.1) FROM generate_series(1, 9000)) TO STDOUT;", "true")
            {
                Reads = true,
            }
        );

    /// <summary>During the pause, the interval of TCP's window probes grows to its maximum.</summary>
    public Task Paused() =>
        Cut(
            new(3, "has paused", "COPY (SELECT repeat('x', 1000), generate_series(1, 1000000)) TO STDOUT;", "wait_event = 'ClientWrite'")
            {
                Pause = TimeSpan.FromSeconds(10),
            }
        );

    private async Task Cut(State state)
    {
        await using LabClient machine = await LabClient.Add(cluster.Swarm.Lab, state.Number);
        List<PsqlProcess> clients = [];
        try
        {
            foreach (Target port in ports)
            {
                string sql = $"BEGIN; SELECT 'locked' FROM pg_advisory_xact_lock({port.Port}, {state.Number}); {state.Sql}";
                clients.Add(new PsqlProcess(port, sql, machine.Network));
                Assert.Equal("locked", await clients[^1].ReadRow());
                if (state.Reads)
                    clients[^1].DiscardRows();
            }
            await Task.Delay(state.Pause);
            ILookup<string, string> hosts = await HostsByPort(state);
            foreach (Target port in ports)
                Assert.True(hosts.Contains($"{port.Port}"), $"A client that {state.Name} has no lock on {port} before the cut.");

            await machine.Cut();
            var watch = Stopwatch.StartNew();
            await Task.WhenAll(ports.Select(port => WaitForRelease(state, port, hosts[$"{port.Port}"].Single(), watch)));
        }
        finally
        {
            clients.ForEach(static c => c.Dispose());
        }
    }

    /// <summary>Finds the members on which the clients hold their locks and have reached the state.</summary>
    private async Task<ILookup<string, string>> HostsByPort(State state)
    {
        string[] hosts = [.. cluster.Topology.Patroni.Members.Select(static m => m.Host)];
        string sql = $"SELECT classid FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE {state.Locks} AND {state.Condition}";
        ShellResult[] results = await Task.WhenAll(hosts.Select(host => Members.Query(cluster, host, sql)));
        return (
            from member in hosts.Zip(results)
            from port in member.Second.Succeeded().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            select (Port: port, Host: member.First)
        ).ToLookup(static l => l.Port, static l => l.Host);
    }

    private async Task WaitForRelease(State state, Target port, string host, Stopwatch watch)
    {
        ShellResult result = await Members.Query(
            cluster,
            host,
            $"""
            SET statement_timeout = {Comparison.Bound.TotalMilliseconds};
            DO $$ BEGIN
              WHILE EXISTS (SELECT FROM pg_locks WHERE {state.Locks} AND classid = {port.Port}) LOOP
                PERFORM pg_sleep(0.2);
              END LOOP;
            END $$
            """
        );
        string client = $"A dead client that {state.Name} on {port}";
        Assert.True(result.ExitCode == 0, $"{client} did not release its lock: {result.Output}");
        TestContext.Current.TestOutputHelper!.WriteLine($"{client} released its lock after {watch.Elapsed.TotalSeconds:F1} s.");
    }

    /// <param name="Number">Identifies the client's machine and its locks.</param>
    /// <param name="Sql">What the client runs after it has taken its lock.</param>
    /// <param name="Condition">What pg_stat_activity must show before the cut.</param>
    private sealed record State(int Number, string Name, string Sql, string Condition)
    {
        public bool Reads { get; init; }

        public TimeSpan Pause { get; init; }

        public string Locks => $"locktype = 'advisory' AND objsubid = 2 AND objid = {Number}";
    }
}
