using HAPostgres.Cluster;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Faults.Running;

/// <summary>Who was who when a run began, and what a fault can do to them.</summary>
internal sealed class Scene
{
    private readonly LabCluster _cluster;
    private readonly Func<string[], Task<ShellResult>> _program;
    private readonly Dictionary<string, string> _containers = new(StringComparer.Ordinal);
    private readonly List<(string Host, string[] Prefix, string Table, string[] Rule)> _rules = [];

    private Scene(Lab lab, LabCluster cluster, Func<string[], Task<ShellResult>> program) =>
        (Lab, _cluster, _program) = (lab, cluster, program);

    public Lab Lab { get; }

    public IEnumerable<string> Hosts => _cluster.Topology.Hosts.Select(static h => h.Name);

    /// <summary>The leader's host.</summary>
    public required string Leader { get; init; }

    /// <summary>The host of a synchronous replica.</summary>
    public required string Synchronous { get; init; }

    /// <summary>The third host.</summary>
    public required string Other { get; init; }

    public ClusterTopology Topology => _cluster.Topology;

    /// <summary>Containers of etcd, by host.</summary>
    public IEnumerable<(string Host, string Container)> EtcdContainers =>
        _cluster.Topology.Etcd.Members.Select(m => (m.Host, Container(m.Host, m.Name)));

    public static async Task<Scene> LookAsync(Lab lab, LabCluster cluster, Func<string[], Task<ShellResult>> program, Func<Task> deployEdit)
    {
        MemberView[] members = [.. (await cluster.Members()).EnumerateArray().Select(static m => MemberView.From(m, isStandby: false))];
        string leader = HostOf(static m => m.IsLeader),
            synchronous = HostOf(static m => m.IsSynchronous);
        Scene scene = new(lab, cluster, program)
        {
            Leader = leader,
            Synchronous = synchronous,
            Other = cluster.Topology.Hosts.Select(static h => h.Name).Single(h => h != leader && h != synchronous),
            DeployEdit = deployEdit,
        };
        foreach (string host in scene.Hosts)
            await scene.LookAtContainersAsync(host);
        return scene;

        string HostOf(Func<MemberView, bool> role)
        {
            string name = members.First(role).Name;
            return cluster.Topology.Patroni.Members.Single(m => m.Name == name).Host;
        }
    }

    public string Patroni(string host) => Container(host, PatroniMember(host));

    /// <summary>The name of the host's member, as Patroni has it.</summary>
    public string PatroniMember(string host) => _cluster.Topology.Patroni.Members.Single(m => m.Host == host).Name;

    /// <summary>The name of the member's service in the swarm.</summary>
    public string PatroniService(string host) => $"{_cluster.Topology.Name}_{PatroniMember(host)}";

    public string HAProxy(string host) => Container(host, "haproxy");

    public string PgBouncer(string host) => Container(host, "pgbouncer");

    public IEnumerable<(string Host, string Container)> PatroniContainers(params string[] hosts) => hosts.Select(h => (h, Patroni(h)));

    public IEnumerable<int> Ports =>
        [_cluster.Topology.PgBouncer.Port, _cluster.Topology.HAProxy.PrimaryPort, _cluster.Topology.HAProxy.ReplicasPort];

    /// <summary>Who writes and reads meanwhile; null before they have begun.</summary>
    public RunClients? Clients { get; set; }

    /// <summary>What a fault began and the run has to end.</summary>
    public List<IAsyncDisposable> Begun { get; } = [];

    /// <summary>The guarantees that the fault itself found violated.</summary>
    public List<string> Violations { get; } = [];

    /// <summary>A script of the host's own, outside of any container.</summary>
    public async Task OnHost(string host, string script) => (await Lab.Exec(host, "bash", "-c", script)).Succeeded();

    public async Task DockerOn(string host, params string[] arguments) => (await Lab.Docker(host, arguments)).Succeeded();

    /// <summary>For a script: the oldest process of which an argument, or the title, matches. Not every image has pgrep.</summary>
    public static string Process(string pattern) => $"$(grep -lsz '{pattern}' /proc/[0-9]*/cmdline | cut -d / -f 3 | sort -n | head -n 1)";

    /// <summary>Runs a script in a member's container, and returns what it prints.</summary>
    public async Task<string> InPatroni(string host, string script) =>
        (await Lab.Docker(host, "exec", Patroni(host), "bash", "-c", script)).Succeeded().Output.Trim();

    /// <summary>The same, unless the container is gone: Swarm replaces one that fails its health check.</summary>
    public async Task InPatroniIfRunning(string host, string script)
    {
        if (await Has(host, "running", Patroni(host)))
            await InPatroni(host, script);
    }

    /// <summary>The product's own program, such as its switchover.</summary>
    public async Task Command(params string[] arguments) => (await Try(arguments)).Succeeded();

    /// <summary>The same, however it ends.</summary>
    public Task<ShellResult> Try(params string[] arguments) => _program(arguments);

    /// <summary>What the swarm has of a service of the stack.</summary>
    public async Task<string> Specification(string service) =>
        (await Lab.Docker(Other, "service", "inspect", "--pretty", $"{_cluster.Topology.Name}_{service}")).Succeeded().Output;

    /// <summary>The same, without waiting: for a command that ends only once the fault is healed.</summary>
    public void Begin(params string[] arguments) => Begun.Add(new RunningCommand(Command(arguments)));

    /// <summary>Deploys an edit for which every member has to start anew.</summary>
    public required Func<Task> DeployEdit { get; init; }

    /// <summary>Ends a pause, unless the container is gone: Swarm replaces one whose host it gave up.</summary>
    public async Task Thaw(string host, string container)
    {
        if (await Has(host, "paused", container))
            await DockerOn(host, "unpause", container);
    }

    public async Task<bool> Has(string host, string status, string container) =>
        (await Lab.Docker(host, "ps", "--quiet", "--no-trunc", "--filter", $"status={status}"))
            .Succeeded()
            .Output.Contains(container, StringComparison.Ordinal);

    public Task FreezeEtcd(string host) => DockerOn(host, "pause", EtcdOn(host));

    public Task ThawEtcd(string host) => Thaw(host, EtcdOn(host));

    /// <summary>Replaces the task of a host's etcd, and does not wait for the next one.</summary>
    public Task RestartEtcd(string host)
    {
        string member = _cluster.Topology.Etcd.Members.Single(m => m.Host == host).Name;
        return DockerOn(host, "service", "update", "--force", "--detach", $"{_cluster.Topology.Name}_{member}");
    }

    /// <summary>Waits until there is a leader and every other member follows it.</summary>
    public Task UntilHealthy() => _cluster.WaitUntilHealthy(TimeSpan.FromMinutes(2));

    /// <summary>Who leads by now.</summary>
    public Task<string> LeaderNow() => _cluster.LeaderHost();

    public Task<string> PatroniNow(string host) => FindAsync(host, PatroniMember(host));

    /// <summary>To the engine of a host and its containerd, by the host's own process table.</summary>
    public async Task SignalEngine(string host, string signal) =>
        (await Lab.Exec(host, "sh", "-c", $"kill -{signal} $(pgrep -x dockerd) $(pgrep -x containerd)")).Succeeded();

    /// <summary>Keeps the leader's container and others from each other, in both directions; its other connections go on.</summary>
    public async Task Separate(string host, IEnumerable<(string Host, string Container)> from)
    {
        string[] inContainer = await NetworkOfAsync(host, Patroni(host));
        const string Format = "{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}";
        ShellResult[] found = await Task.WhenAll(from.Select(c => Lab.Docker(c.Host, "inspect", "--format", Format, c.Container)));
        // Each rule takes a list, so that all addresses are cut off at the same moment.
        string addresses = string.Join(
            ',',
            found.SelectMany(static r => r.Succeeded().Output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        );
        await AddRule(host, inContainer, "filter", ["INPUT", "-s", addresses, "-j", "DROP"]);
        await AddRule(host, inContainer, "filter", ["OUTPUT", "-d", addresses, "-j", "DROP"]);
    }

    /// <summary>Lets a rule take all that comes to the first repository of backups.</summary>
    public async Task BlockRepository(string[] rule)
    {
        BackupRepository repository = _cluster.Topology.Backup!.Repositories[0];
        string[] inContainer = await NetworkOfAsync(repository.Host!, await FindAsync(repository.Host!, repository.Name));
        await AddRule(repository.Host!, inContainer, "filter", ["INPUT", "-p", "tcp", "--dport", $"{BackupTopology.Port}", .. rule]);
    }

    private async Task<string[]> NetworkOfAsync(string host, string container)
    {
        string pid = (await Lab.Docker(host, "inspect", "--format", "{{.State.Pid}}", container)).Succeeded().Output.Trim();
        return ["nsenter", "--target", pid, "--net"];
    }

    /// <summary>A rule in a host's own network.</summary>
    public Task Filter(string host, params string[] tableAndRule) => AddRule(host, [], tableAndRule[0], tableAndRule[1..]);

    /// <summary>Takes all rules away; those of a container that is gone went with it.</summary>
    public async Task RemoveRules()
    {
        foreach ((string host, string[] prefix, string table, string[] rule) in _rules)
        {
            if (prefix is [_, _, var pid, ..] && (await Lab.Exec(host, "test", "-e", $"/proc/{pid}/ns/net")).ExitCode != 0)
                continue;
            (await Lab.Exec(host, [.. prefix, "iptables", "--wait", "-t", table, "-D", .. rule])).Succeeded();
        }
        _rules.Clear();
    }

    private async Task AddRule(string host, string[] prefix, string table, string[] rule)
    {
        (await Lab.Exec(host, [.. prefix, "iptables", "--wait", "-t", table, "-I", .. rule])).Succeeded();
        _rules.Add((host, prefix, table, rule));
    }

    public string EtcdOn(string host) => Container(host, _cluster.Topology.Etcd.Members.Single(m => m.Host == host).Name);

    private string Container(string host, string service) => _containers[$"{host}/{service}"];

    private async Task LookAtContainersAsync(string host)
    {
        string[] services =
        [
            .. _cluster.Topology.Patroni.Members.Where(m => m.Host == host).Select(static m => m.Name),
            .. _cluster.Topology.Etcd.Members.Where(m => m.Host == host).Select(static m => m.Name),
            "haproxy",
            "pgbouncer",
        ];
        string[] containers = await Task.WhenAll(services.Select(service => FindAsync(host, service)));
        foreach ((string service, string container) in services.Zip(containers))
            _containers[$"{host}/{service}"] = container;
    }

    private Task<string> FindAsync(string host, string service) => Lab.Container(host, $"{_cluster.Topology.Name}_{service}");

    private sealed class RunningCommand(Task command) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await command;
    }
}
