using static HAPostgres.Images.Tests.MemberContainers;

namespace HAPostgres.Images.Tests;

/// <summary>
/// One etcd and three members in their own containers, with the images' entrypoints and the rendered configuration. They share the
/// loopback interface of an idle container, which also mounts every volume. Members are numbered from 1.
/// </summary>
internal sealed class ElectionCluster(MemberContainers containers, string idle) : IAsyncDisposable
{
    private readonly Dictionary<int, string> _members = [];

    public string Etcd { get; private set; } = "";

    public string this[int member] => _members[member];

    /// <summary>Starts etcd.</summary>
    public static async Task<ElectionCluster> Open()
    {
        MemberContainers containers = await Prepare(Example.Compile("""{ "name": "orders", "hosts": ["node1", "node2", "node3"] }"""));
        string domain = containers.Topology.Domain;
        int[] members = [1, 2, 3];
        string idle = await containers.Start([
            "--network=none",
            $"--add-host=etcd-node1.{domain}:127.0.0.1",
            $"--add-host=etcd.{domain}:127.0.0.1",
            .. members.Select(n => $"--add-host=patroni-node{n}.{domain}:127.0.0.1{n}"),
            .. members.SelectMany(n => containers.Volume($"{n}", $"/volumes/{n}")),
            .. containers.Volume("etcd", "/volumes/etcd"),
            "--entrypoint=sleep",
            PatroniImage,
            "infinity",
        ]);
        ElectionCluster cluster = new(containers, idle);
        await cluster.StartEtcd();
        return cluster;
    }

    /// <summary>Starts etcd and all members, and creates the table kept.</summary>
    /// <returns>The leader and the replicas.</returns>
    public static async Task<(ElectionCluster Cluster, int Leader, int First, int Second)> Up()
    {
        ElectionCluster cluster = await Open();
        await cluster.Start(1, 2, 3);
        int leader = await cluster.UntilHealthy();
        await Until(cluster.Etcd, "both replicas are recorded", "entrypoint etcdctl get /service/orders/sync | grep ',patroni-node'");
        await cluster.Sql(leader, "CREATE TABLE kept (id int)");
        return (cluster, leader, (leader % 3) + 1, ((leader + 1) % 3) + 1);
    }

    public async Task StartEtcd(params string[] options)
    {
        string[] volume = containers.Volume("etcd", "/var/lib/etcd");
        Etcd = await containers.Start([$"--network=container:{idle}", .. containers.EtcdEnvironment(), .. options, .. volume, EtcdImage]);
        await Until(Etcd, "etcd answers", "entrypoint etcdctl endpoint health");
    }

    public Task<string> Etcdctl(string arguments) => Ask(Etcd, $"entrypoint etcdctl {arguments}");

    public async Task Start(params int[] members)
    {
        ClusterTopology topology = containers.Topology;
        string bootstrap = Example
            .Text("patroni/bootstrap.yml", topology)
            .Replace("loop_wait: ", "loop_wait: 1 #", StringComparison.Ordinal)
            .Replace("shared_buffers: ", "shared_buffers: \"32MB\" #", StringComparison.Ordinal)
            .Replace("archive_command: ", "archive_command: \"true\" #", StringComparison.Ordinal);
        foreach (int n in members)
            _members[n] = await containers.Start([
                $"--network=container:{idle}",
                "--init",
                .. containers.Mount("/etc/patroni/10-bootstrap.yml", bootstrap),
                .. containers.Mount("/etc/patroni/20-member.yml", Example.Text($"patroni/members/node{n}.yml", topology)),
                .. containers.Mount("/etc/hapostgres/post-bootstrap.sql", Example.Text("patroni/post-bootstrap.sql", topology)),
                $"--env=PATRONI_RESTAPI_LISTEN=127.0.0.1{n}:8008",
                $"--env=PATRONI_POSTGRESQL_LISTEN=127.0.0.1{n}:5432",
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
        await Ask(idle, $"cp --archive /volumes/{volume} /tmp/{volume}");
        await ToolImage.Docker("unpause", container);
    }

    /// <param name="asDiskImage">Whether etcd's entrypoint cannot tell the copy from the original.</param>
    public Task Restore(string volume, bool asDiskImage = true)
    {
        string script = $"set -e; cd /volumes/{volume}; find . -mindepth 1 -delete; cp --archive /tmp/{volume}/. .";
        return Ask(idle, asDiskImage ? $"{script}; rm -f member/identity" : script);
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
