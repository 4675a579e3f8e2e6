using System.Text.Json;
using HAPostgres.Runtime.Cluster;
using Npgsql;

namespace HAPostgres.Cluster;

/// <summary>A cluster on the lab's swarm, and what can be asked of it from this machine.</summary>
public class LabCluster
{
    private readonly Lab _lab;

    internal LabCluster(Lab lab, ClusterTopology topology) => (_lab, Topology) = (lab, topology);

    /// <summary>Ends a wait that would hang. It is not a performance requirement.</summary>
    internal static TimeSpan Bound { get; } = TimeSpan.FromMinutes(4);

    public ClusterTopology Topology { get; }

    /// <summary>A connection string over all hosts, as the monitor role in its own database.</summary>
    public string ConnectionString(int port, params string[] hosts) =>
        new NpgsqlConnectionStringBuilder
        {
            Host = string.Join(',', (hosts is [] ? Topology.Hosts.Select(h => h.Name) : hosts).Select(h => $"{_lab.AddressOf(h)}:{port}")),
            Username = Topology.Postgres.MonitorUser,
            Password = Variable("HAPOSTGRES_MONITOR_PASSWORD"),
            Database = Topology.Postgres.MonitorUser,
            SslMode = SslMode.VerifyFull,
            // Kerberos would query the machine's name server for each connection, and a lost query delays the client by 5 s.
            GssEncryptionMode = GssEncryptionMode.Disable,
            RootCertificate = Path.Combine(ExampleSwarm.Secrets, "tls", "ca.crt"),
            Timeout = 3,
            CommandTimeout = 5,
            // As in the connection strings that the generator writes.
            HostRecheckSeconds = 1,
            Pooling = false,
        }.ConnectionString;

    /// <summary>Returns a connection string over all hosts, for a role in the database of the same name.</summary>
    internal string Login(string role, int port) =>
        new NpgsqlConnectionStringBuilder(ConnectionString(port))
        {
            Username = role,
            Password = Variable($"ROLE_{role.ToUpperInvariant()}_PASSWORD"),
            Database = role,
        }.ConnectionString;

    internal MixedWorkload StartWorkload(string role, Action<string> log) =>
        new(
            () => Login(role, Topology.PgBouncer.Port),
            () => Login(role, Topology.HAProxy.PrimaryPort),
            () => Login(role, Topology.HAProxy.ReplicasPort),
            log
        );

    /// <summary>Patroni's own view, through the proxy of a host that answers.</summary>
    internal async Task<JsonElement> Members(params string[] hosts)
    {
        using var handler = new HttpClientHandler
        {
            ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
        };
        using var client = new HttpClient(handler) { Timeout = TimeSpan.FromSeconds(5) };
        client.DefaultRequestHeaders.Authorization = new(
            "Basic",
            Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes($"{Topology.HAProxy.StatsUser}:{Variable("HAPROXY_STATS_PASSWORD")}"))
        );
        foreach (string host in hosts is [] ? Topology.Hosts.Select(h => h.Name) : hosts)
        {
            try
            {
                string json = await client.GetStringAsync(new Uri($"https://{_lab.AddressOf(host)}:{Topology.HAProxy.StatsPort}/cluster"));
                return JsonElement.Parse(json).GetProperty("members");
            }
            catch (HttpRequestException)
            {
                // The next host's proxy may know.
            }
            catch (TaskCanceledException)
            {
                // The same: this host does not answer at all.
            }
        }
        return JsonElement.Parse("[]");
    }

    /// <summary>The host whose member leads.</summary>
    internal async Task<string> LeaderHost()
    {
        JsonElement leader = (await Members()).EnumerateArray().Single(m => m.GetProperty("role").GetString() == "leader");
        return Topology.Patroni.Members.Single(m => m.Name == leader.GetProperty("name").GetString()).Host;
    }

    /// <param name="otherwise">What is wrong where it does not come true.</param>
    internal static async Task Until(Func<Task<bool>> condition, string otherwise)
    {
        DateTime end = DateTime.UtcNow + Bound;
        while (!await condition())
        {
            if (DateTime.UtcNow > end)
                throw new TimeoutException(otherwise);
            await Task.Delay(200);
        }
    }

    /// <summary>Waits until one leader and otherwise streaming replicas on its timeline are there, one of them synchronous.</summary>
    /// <param name="bound">Then it gives up.</param>
    /// <param name="after">A timeline that must be over: a member that has just been healed still tells what it last knew.</param>
    internal async Task<JsonElement> WaitUntilHealthy(TimeSpan bound, int after = 0)
    {
        DateTime end = DateTime.UtcNow + bound;
        while (true)
        {
            JsonElement members = await Members();
            MemberView[] all = [.. members.EnumerateArray().Select(static m => MemberView.From(m, isStandby: false))];
            bool healthy =
                all.Length == Topology.Patroni.Members.Count
                && all.Count(static m => MemberView.Serves(m.Role, m.State)) == 1
                && all.Count(m => !m.IsLeader && m.Streams(Topology.Postgres.Version)) == all.Length - 1
                // A new leader chooses whom its commits wait for a moment after its promotion.
                && all.Any(static m => m.IsSynchronous)
                && all.Select(static m => m.Timeline).Distinct().Count() == 1
                && all[0].Timeline > after;
            if (healthy)
                return members;
            if (DateTime.UtcNow > end)
                throw new TimeoutException(
                    $"the cluster is not healthy after {bound}: "
                        + string.Join(", ", all.Select(static m => $"{m.Name} is {m.Role}, {m.State}, on timeline {m.Timeline}"))
                );
            await Task.Delay(500);
        }
    }

    /// <summary>
    /// Waits until the swarm and etcd count on every host again: both notice later than Patroni that one is back. Swarm also replaces the
    /// tasks of a host that it had given up, which takes the member away once more.
    /// </summary>
    internal async Task WaitUntilHostsAreBack(TimeSpan bound)
    {
        DateTime end = DateTime.UtcNow + bound;
        while (!await HostsAreBack())
        {
            if (DateTime.UtcNow > end)
                throw new TimeoutException($"not every host is back after {bound}");
            await Task.Delay(500);
        }
    }

    private async Task<bool> HostsAreBack()
    {
        ShellResult nodes = await _lab.Docker("node1", "node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}");
        if (nodes.ExitCode != 0 || Lines(nodes).Any(static s => s.Trim() is not ("Ready" or "Ready Leader" or "Ready Reachable")))
            return false;
        foreach (EtcdMember member in Topology.Etcd.Members)
        {
            string container = (
                await _lab.Docker(member.Host, "ps", "--quiet", "--filter", $"name={Topology.Name}_{member.Name}")
            ).Output.Trim();
            if (
                container.Length == 0
                || (
                    await _lab.Docker(member.Host, "exec", container, "/usr/local/bin/entrypoint", "etcdctl", "endpoint", "health")
                ).ExitCode != 0
            )
                return false;
        }
        return await EveryTaskIsTheWantedOne();
    }

    /// <summary>Whether the hosts run the containers that the swarm wants there, and no former ones beside them.</summary>
    private async Task<bool> EveryTaskIsTheWantedOne()
    {
        const string TaskOfContainer = "{{.Label \"com.docker.swarm.task.id\"}}";
        string[] wanted = ["stack", "ps", "--no-trunc", "--filter", "desired-state=running", "--format", "{{.ID}}", Topology.Name];
        string[] running = ["ps", "--filter", $"name=^{Topology.Name}_", "--format", TaskOfContainer];
        ShellResult tasks = await _lab.Docker("node1", wanted);
        if (tasks.ExitCode != 0)
            return false;
        HashSet<string> left = [.. Lines(tasks)];
        foreach (string host in Topology.Hosts.Select(static h => h.Name))
        {
            if (!Lines((await _lab.Docker(host, running)).Succeeded()).All(left.Remove))
                return false;
        }
        return left.Count == 0;
    }

    private static string[] Lines(ShellResult result) => result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>A password of .env.</summary>
    internal static string Variable(string name) =>
        File.ReadLines(Path.Combine(ExampleSwarm.Secrets, ".env"))
            .First(line => line.StartsWith($"{name}=", StringComparison.Ordinal))[(name.Length + 1)..]
            .Trim('"', '\'');
}
