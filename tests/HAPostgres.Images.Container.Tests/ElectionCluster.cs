using System.Text.RegularExpressions;
using static HAPostgres.Images.Tests.MemberContainers;

namespace HAPostgres.Images.Tests;

/// <summary>
/// One etcd and three members, each on its own host, with the images' entrypoints and the rendered configuration. Members and their hosts
/// are numbered from 1. The idle container of etcd's host mounts every volume.
/// </summary>
internal sealed class ElectionCluster(MemberContainers containers, HostNetwork network, ElectionCluster.Setup setup) : IAsyncDisposable
{
    public const int EtcdHost = 0;

    private static readonly string[] s_smallServer = ["loop_wait: 1", "shared_buffers: \"32MB\"", "archive_command: \"true\""];

    /// <summary>With this default, a test can freeze or kill the leader and then decide when its lock ends.</summary>
    private static readonly Setup s_leaseDecides = new(["hapostgres_silence: 0"]);

    private readonly Dictionary<int, string> _members = [];

    /// <param name="Settings">Lines that replace those with the same key in the dynamic configuration.</param>
    /// <param name="Python">Runs in each Patroni before it starts.</param>
    public sealed record Setup(string[] Settings, string Python = "");

    public HostNetwork Network => network;

    public string Domain => containers.Topology.Domain;

    public string Etcd { get; private set; } = "";

    public string this[int member] => _members[member];

    /// <summary>Starts etcd.</summary>
    public static async Task<ElectionCluster> Open(Setup? setup = null)
    {
        MemberContainers containers = await Prepare(Example.Compile("""{ "name": "orders", "hosts": ["node1", "node2", "node3"] }"""));
        string domain = containers.Topology.Domain;
        int[] members = [1, 2, 3];
        HostNetwork network = new(containers);
        string[] names =
        [
            $"--add-host=etcd-node1.{domain}:{network.Address(EtcdHost)}",
            $"--add-host=etcd.{domain}:{network.Address(EtcdHost)}",
            .. members.Select(n => $"--add-host=patroni-node{n}.{domain}:{network.Address(n)}"),
        ];
        string[] volumes = ["etcd", .. members.Select(static n => $"{n}")];
        await network.Add(EtcdHost, [.. names, .. volumes.SelectMany(name => containers.Volume(name, $"/volumes/{name}"))]);
        foreach (int n in members)
            await network.Add(n, names);
        ElectionCluster cluster = new(containers, network, setup ?? s_leaseDecides);
        await cluster.StartEtcd();
        return cluster;
    }

    /// <summary>Starts etcd and all members, and creates the table kept.</summary>
    /// <returns>The leader and the replicas.</returns>
    public static async Task<(ElectionCluster Cluster, int Leader, int First, int Second)> Up(Setup? setup = null)
    {
        ElectionCluster cluster = await Open(setup);
        await cluster.Start(1, 2, 3);
        int leader = await cluster.UntilHealthy();
        await Until(cluster.Etcd, "both replicas are recorded", "entrypoint etcdctl get /service/orders/sync | grep ',patroni-node'");
        await cluster.Sql(leader, "CREATE TABLE kept (id int)");
        return (cluster, leader, (leader % 3) + 1, ((leader + 1) % 3) + 1);
    }

    public async Task StartEtcd(params string[] options)
    {
        string[] volume = containers.Volume("etcd", "/var/lib/etcd");
        Etcd = await containers.Start([
            $"--network=container:{network[EtcdHost]}",
            .. containers.EtcdEnvironment(),
            .. options,
            .. volume,
            EtcdImage,
        ]);
        await Until(Etcd, "etcd answers", "entrypoint etcdctl endpoint health");
    }

    public Task<string> Etcdctl(string arguments) => Ask(Etcd, $"entrypoint etcdctl {arguments}");

    public async Task Start(params int[] members)
    {
        ClusterTopology topology = containers.Topology;
        string bootstrap = Example.Text("patroni/bootstrap.yml", topology);
        foreach (string line in s_smallServer.Concat(setup.Settings))
            bootstrap = Regex.Replace(bootstrap, $"(?<= ){line.Split(':')[0]}: .*", line);
        foreach (int n in members)
            _members[n] = await containers.Start([
                $"--network=container:{network[n]}",
                "--init",
                .. containers.Mount("/etc/patroni/10-bootstrap.yml", bootstrap),
                .. containers.Mount("/etc/patroni/20-member.yml", Example.Text($"patroni/members/node{n}.yml", topology)),
                .. containers.Mount("/etc/hapostgres/post-bootstrap.sql", Example.Text("patroni/post-bootstrap.sql", topology)),
                .. containers.Mount("/test/sitecustomize.py", setup.Python),
                "--env=PYTHONPATH=/test",
                .. containers.Volume($"{n}", "/var/lib/postgresql"),
                PatroniImage,
            ]);
    }

    /// <summary>Kills the containers at the same time.</summary>
    public static async Task Crash(params string[] containers)
    {
        (int code, string output) = await ToolImage.Docker(["kill", .. containers]);
        Assert.True(code == 0, output);
    }

    /// <summary>Copies a volume, "etcd" or a member's number, while its container is frozen.</summary>
    public async Task Snapshot(string volume, string container)
    {
        await ToolImage.Docker("pause", container);
        await Ask(network[EtcdHost], $"cp --archive /volumes/{volume} /tmp/{volume}");
        await ToolImage.Docker("unpause", container);
    }

    /// <param name="asDiskImage">Whether etcd's entrypoint cannot tell the copy from the original.</param>
    public Task Restore(string volume, bool asDiskImage = true)
    {
        string script = $"set -e; cd /volumes/{volume}; find . -mindepth 1 -delete; cp --archive /tmp/{volume}/. .";
        return Ask(network[EtcdHost], asDiskImage ? $"{script}; rm -f member/identity" : script);
    }

    public Task<string> Sql(int member, string statement) => Ask(this[member], Psql(statement));

    public Task UntilTrue(int member, string query) => Until(this[member], query, $"[[ $({Psql(query)}) == t ]]");

    /// <summary>Waits until a member's counter has advanced twice, which makes any earlier snapshot detectable.</summary>
    public async Task UntilWitnessed(int member)
    {
        const string Count = "$(grep -Po '^{\"count\": \\K\\d+' data/pg_stat_tmp/hapostgres.witness)";
        await Until(this[member], "the witness exists", $"[[ -n {Count} ]]");
        string count = await Ask(this[member], $"echo {Count}");
        await Until(this[member], "the witness advances", $"(({Count} >= {count} + 2))");
    }

    /// <summary>Waits for a leader from which the given number of synchronous replicas stream.</summary>
    public async Task<int> UntilHealthy(int replicas = 2)
    {
        string streaming =
            $"SELECT count(*) = {replicas} AND bool_and(sync_state = 'quorum') FROM pg_stat_replication WHERE state = 'streaming'";
        DateTime end = DateTime.UtcNow + TimeSpan.FromMinutes(4);
        while (true)
        {
            foreach ((int member, string container) in _members)
            {
                string ready = Psql($"SELECT NOT pg_is_in_recovery() AND ({streaming})");
                if ((await ToolImage.Docker("exec", container, "bash", "-c", ready)).Output.Trim() == "t")
                    return member;
            }
            if (DateTime.UtcNow > end)
                Assert.Fail($"The cluster is not healthy.\n{string.Join("\n\n", await Task.WhenAll(_members.Values.Select(Log)))}");
            await Task.Delay(500);
        }
    }

    public ValueTask DisposeAsync() => containers.DisposeAsync();

    public static string Psql(string statement) => $"PGPASSWORD=secret psql -XAtq -U postgres -c \"{statement}\"";
}
