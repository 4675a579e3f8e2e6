using System.Text;
using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.InMemory;

/// <summary>
/// A cluster on an <see cref="InMemorySwarm"/>: what its hosts, its etcd, its Patroni and its poolers answer to the one-shot services that
/// the product sends. No published port answers on this machine, so everything is asked from inside.
/// </summary>
internal sealed partial class InMemoryCluster : IDisposable
{
    private readonly InMemoryPatroniApi _api;
    private readonly InMemorySwitchover _switchover;
    private ClusterTopology? _topology;
    private JsonObject? _dynamic;

    public InMemoryCluster(TimeProvider clock, params string[] hosts)
    {
        Swarm = InMemorySwarm.With(clock, hosts);
        Swarm.RunJob = Answer;
        Upgrade = new InMemoryUpgrade(this, clock);
        Import = new InMemoryImport(Swarm, () => _topology!);
        Catalog = new InMemoryCatalog(() => _topology!, Bootstrapped, Import);
        Raft = new InMemoryRaft((member, code) => Swarm.Exit($"{_topology!.Name}_{member}", (int)code));
        Record = new InMemoryRecord(clock, Raft, () => _topology!, m => Upgrade.Waits(m) ? null : TaskOf(m));
        Swarm.BeforeList = SettleEtcd;
        Patroni = new InMemoryPatroni(
            clock,
            m => Upgrade.Waits(m) || Record.Waits(m) ? null : TaskOf(m),
            () => Etcd?.HasQuorum == true,
            Record
        );
        Hosts = new InMemoryHosts(Swarm, () => _topology!, DataVersion, () => Patroni.Paused);
        Repository = new InMemoryRepository(Swarm);
        Databases = new InMemoryDatabases(Repository);
        Roles = new InMemoryRoles(Swarm, () => _topology!, () => Patroni.Dynamic);
        Poolers = new InMemoryPoolers(() => Addresses(ServiceNames.PgBouncer));
        _api = new InMemoryPatroniApi(Patroni);
        _switchover = new InMemorySwitchover(Patroni, _api, Poolers, () => Addresses(ServiceNames.HAProxy));
    }

    /// <summary>The operator's secrets directory.</summary>
    public DirectoryInfo Secrets { get; } = Directory.CreateTempSubdirectory("hapostgres-memory-");

    public InMemorySwarm Swarm { get; }

    public InMemoryHosts Hosts { get; }

    public InMemoryPatroni Patroni { get; }

    public InMemoryRecord Record { get; }

    public InMemoryCatalog Catalog { get; }

    public InMemoryActivity Activity { get; } = new();

    public InMemoryPoolers Poolers { get; }

    public InMemoryRepository Repository { get; }

    public InMemoryRoles Roles { get; }

    public InMemoryDatabases Databases { get; }

    public InMemoryUpgrade Upgrade { get; }

    public InMemoryImport Import { get; }

    /// <summary>The leader of the cluster at the other end of <c>standbyOf</c>.</summary>
    public InMemoryUpstream Upstream { get; } = new();

    public ImageEngines? Engines { get; set; }

    public InMemoryRaft Raft { get; }

    public InMemoryEtcd? Etcd { get; private set; }

    /// <summary>The manifest that the program was last run for.</summary>
    public string Manifest { get; private set; } = "";

    /// <summary>A run of the program for a manifest; every run knows the same secrets.</summary>
    public CommandContext Open(string manifest)
    {
        RenderedManifest rendered = RenderedManifest.Of(manifest);
        (ClusterTopology topology, ArtifactsDirectory artifacts) = (rendered.Topology, rendered.Artifacts);
        (Manifest, _topology, _dynamic) = (manifest, topology, rendered.Dynamic);
        Etcd ??= new InMemoryEtcd(Raft, () => Patroni.Leader)
        {
            Read = key => key.EndsWith("/config", StringComparison.Ordinal) ? Patroni.Dynamic.ToJsonString() : "",
            Written = (key, value) =>
            {
                if (key.EndsWith("/config", StringComparison.Ordinal))
                    Patroni.Replace(JsonNode.Parse(value)!.AsObject());
            },
        };
        return new CommandContext(
            topology,
            artifacts,
            SecretsDirectory.Find(Secrets.FullName, topology.Name, artifacts.FullPath, static _ => null),
            Swarm.Connect(),
            new Reporter(json: true, TextWriter.Null, TextWriter.Null, redirected: true),
            new RunOptions { Yes = true }
        )
        {
            Engines = Engines,
        };
    }

    /// <summary>Lets etcd and Patroni notice what changed in the swarm.</summary>
    public void Settle()
    {
        SettleEtcd();
        DeployedMember[] patroni = Members(MemberKind.Patroni);
        if (Upgrade.Disks.Count == 0)
            SettlePatroni();
        else
            Upgrade.Settle([.. patroni.Where(m => TaskOf(m.Name) is not null)], SettlePatroni);
        Roles.Settle();

        void SettlePatroni()
        {
            // The selected member leads in one round, and the others follow it in the next.
            for (int round = 0; round == 0 || (round < 3 && Record.AnyWaits); round++)
            {
                Record.Elect(patroni.Select(static m => m.Name));
                Patroni.Settle(patroni.Select(static m => m.Name), () => _dynamic!.DeepClone().AsObject());
                Record.Settle(Patroni.Leader, [.. Patroni.Running]);
            }
        }
    }

    /// <summary>A client commits a transaction.</summary>
    /// <returns>Its ID; null if no member accepts writes.</returns>
    public int? Commit()
    {
        Settle();
        int? commit = Record.Primary is null ? null : Record.Write(commit: true);
        Settle();
        return commit;
    }

    /// <summary>Removes the record of the certificates, which earlier releases did not write.</summary>
    public void ForgetCertificates() =>
        Swarm.Objects.RemoveConfig(
            Swarm.Objects.ListConfigs().Single(static c => c.Spec!.Name!.Contains("_certs_", StringComparison.Ordinal)).ID!
        );

    public void Dispose() => Secrets.Delete(recursive: true);

    private DeployedMember[] Members(MemberKind kind) =>
        [
            .. MemberServices
                .Of(_topology!, Swarm.Services.Where(static s => s.Spec!.Labels?.ContainsKey(StackLabels.SwarmJob) != true))
                .Where(m => m.Kind == kind && m.Service.Spec!.Name == $"{_topology!.Name}_{m.Name}"),
        ];

    /// <summary>The topology with the roles and databases that the members' bootstrap script creates.</summary>
    private ClusterTopology Bootstrapped()
    {
        var scripts =
            from member in Members(MemberKind.Patroni)
            from mount in member.Service.Spec!.TaskTemplate!.ContainerSpec!.Configs ?? []
            where mount.File!.Name == "/etc/hapostgres/post-bootstrap.sql"
            join config in Swarm.Objects.ListConfigs() on mount.ConfigName equals config.Spec!.Name
            select Encoding.UTF8.GetString([.. config.Spec!.Data!]);
        return scripts.All(static s => s.Contains("HAPG_ROLE_", StringComparison.Ordinal))
            ? _topology!
            : _topology! with
            {
                Postgres = _topology.Postgres with { Roles = default, Databases = default },
            };
    }

    private void SettleEtcd()
    {
        var containers =
            from member in _topology is null ? [] : Members(MemberKind.Etcd)
            from task in Swarm.Reached(member.Service.Spec!.Name!).TakeLast(1)
            let environment = task.Spec!.ContainerSpec!.Env!
            select new InMemoryRaft.Container(member.Name, HostOf(task.NodeID!), task.ID!, environment, _topology!.Etcd.ClientPort);
        Raft.Settle([.. containers]);
    }

    private IReadOnlyList<string> Addresses(string service) =>
        Swarm.AddressesOf($"{_topology!.Name}_{service}", _topology.Networks.Application);

    private int? DataVersion(string member) =>
        Upgrade.Disks.TryGetValue(member, out InMemoryUpgrade.Disk? disk) ? disk.Version
        : Patroni.Starts.Contains(member) && !Record.DiskOf(member).IsEmpty ? _topology!.Postgres.Version
        : null;

    private string HostOf(string node) => Swarm.Nodes.Single(n => n.ID == node).Description!.Hostname!;

    private string? TaskOf(string member) => Swarm.RunningTasks($"{_topology!.Name}_{member}") is [.., var task] ? task : null;
}
