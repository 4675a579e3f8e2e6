using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Objects;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.InMemory;

/// <summary>
/// A cluster on an <see cref="InMemorySwarm"/>: what its hosts, its etcd, its Patroni and its poolers answer to the one-shot services that
/// the product sends. No published port answers on this machine, so everything is asked from inside.
/// </summary>
internal sealed class InMemoryCluster : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("hapostgres-memory-").FullName;
    private readonly InMemoryPatroniApi _api;
    private readonly InMemorySwitchover _switchover;
    private ClusterTopology? _topology;
    private JsonObject? _dynamic;

    /// <summary>Whose roles and databases the server has.</summary>
    private ClusterTopology? _objects;

    public InMemoryCluster(TimeProvider clock, params string[] hosts)
    {
        Swarm = InMemorySwarm.With(clock, hosts);
        Swarm.RunJob = Answer;
        Upgrade = new InMemoryUpgrade(this, clock);
        Import = new InMemoryImport(Swarm, () => _topology!);
        Patroni = new InMemoryPatroni(clock, m => Upgrade.Waits(m) ? null : TaskOf(m), () => Etcd?.HasQuorum == true);
        Hosts = new InMemoryHosts(Swarm, () => _topology!, DataVersion);
        Repository = new InMemoryRepository(Swarm);
        Roles = new InMemoryRoles(Swarm, () => _topology!, () => Patroni.Dynamic);
        Poolers = new InMemoryPoolers(() => Addresses(ServiceNames.PgBouncer));
        _api = new InMemoryPatroniApi(Patroni);
        _switchover = new InMemorySwitchover(Patroni, _api, Poolers, () => Addresses(ServiceNames.HAProxy));
    }

    public InMemorySwarm Swarm { get; }

    public InMemoryHosts Hosts { get; }

    public InMemoryPatroni Patroni { get; }

    public InMemoryPoolers Poolers { get; }

    public InMemoryRepository Repository { get; }

    public InMemoryRoles Roles { get; }

    public InMemoryUpgrade Upgrade { get; }

    public InMemoryImport Import { get; }

    /// <summary>The leader of the cluster at the other end of <c>standbyOf</c>.</summary>
    public InMemoryUpstream Upstream { get; } = new();

    /// <summary>Who streams from the leader, as it names itself.</summary>
    public List<string> Followers { get; } = [];

    /// <summary>Roles and databases that the server has, such as "role shop".</summary>
    public SortedSet<string> RolesAndDatabases { get; } = new(StringComparer.Ordinal);

    /// <summary>SQL files that ran, in this order.</summary>
    public List<(string Database, string File, string Sum)> SqlFiles { get; } = [];

    /// <summary>Which extensions and locales the databases use.</summary>
    public JobAnswer PackageUse { get; set; } = new("");

    /// <summary>An SQL file that fails, and the exit code of its script.</summary>
    public (string File, int ExitCode)? BrokenFile { get; set; }

    /// <summary>An SQL file whose COMMIT takes place and gets no answer.</summary>
    public string? UnansweredFile { get; set; }

    /// <summary>Whether statements on roles and databases succeed without an effect.</summary>
    public bool IgnoresObjectChanges { get; set; }

    /// <summary>Who uses what is to be dropped; empty for nobody.</summary>
    public string Use { get; set; } = "";

    public ImageEngines? Engines { get; set; }

    /// <summary>What each image answers when it is asked for its security updates.</summary>
    public JobAnswer Updates { get; set; } = new("");

    /// <summary>What an image of this name says of what it lacks and has.</summary>
    public Func<string, JobAnswer> Contents { get; set; } = static _ => new("");

    public InMemoryEtcd? Etcd { get; private set; }

    /// <summary>The manifest that the program was last run for.</summary>
    public string Manifest { get; private set; } = "";

    /// <summary>A run of the program for a manifest; every run knows the same secrets.</summary>
    public CommandContext Open(string manifest)
    {
        RenderedManifest rendered = RenderedManifest.Of(manifest);
        (ClusterTopology topology, ArtifactsDirectory artifacts) = (rendered.Topology, rendered.Artifacts);
        (Manifest, _topology, _dynamic) = (manifest, topology, rendered.Dynamic);
        Etcd ??= new InMemoryEtcd(topology, m => TaskOf(m) is not null, () => Patroni.Leader)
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
            SecretsDirectory.Find(_directory, topology.Name, artifacts.FullPath, static _ => null),
            Swarm.Connect(),
            new Reporter(json: true),
            new RunOptions { Yes = true }
        )
        {
            Engines = Engines,
        };
    }

    /// <summary>Lets etcd and Patroni notice what changed in the swarm.</summary>
    public void Settle()
    {
        IReadOnlyList<DeployedMember> members = MemberServices.Of(_topology!, Swarm.Services);
        if (members.FirstOrDefault(m => m.Kind == MemberKind.Etcd && TaskOf(m.Name) is not null) is { } founder)
            Etcd!.Found(Variable(founder.Service, "ETCD_INITIAL_CLUSTER"));
        Etcd!.Settle();
        DeployedMember[] patroni = [.. members.Where(static m => m.Kind == MemberKind.Patroni)];
        if (Upgrade.Disks.Count == 0)
            SettlePatroni();
        else
            Upgrade.Settle([.. patroni.Where(m => TaskOf(m.Name) is not null)], SettlePatroni);
        Roles.Settle();

        void SettlePatroni() => Patroni.Settle(patroni.Select(static m => m.Name), () => _dynamic!.DeepClone().AsObject());
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private JobAnswer Answer(JobRequest job)
    {
        Settle();
        return job.Purpose switch
        {
            "member-probe" => Patroni.MemberProbe(job),
            "api" => _api.Ask(job),
            "access" => Access(job),

            "settings" => Roles.Refuses(job) ?? Patroni.Settings(job),
            "switchover" => _switchover.Run(job),
            "etcd" => Etcd!.Health(job),
            "members" => Etcd!.Administer(job),
            "free-room" => Etcd!.FreeRoom(),
            "probe" => Hosts.Probe(job),
            "updates" => Updates,
            "image" => Contents(job.Image),
            "tag" => Hosts.Tag(job),
            "pull" => new JobAnswer(""),
            "prepare" => Hosts.Prepare(job),
            "remove" => Hosts.Remove(job),
            "facts" => Hosts.Facts(job),
            "stats" => Hosts.Stats(job),
            "passwords" => Roles.Change(job),
            "pooler-image" => new JobAnswer("1"),
            "ports" => Ports(job),
            "poolers" => Poolers.Look(job),
            "pools" => Poolers.Pools(),
            "backups" => Repository.List(),
            "recovery-path" => new JobAnswer(Repository.Path),
            "switch-wal" or "push-wal" => Repository.Archive(job, $"{Patroni.Leader}.{_topology!.Domain}"),
            "last-timeline" => new JobAnswer("4"),
            "verify-backup" => Repository.Verify(job),
            "archive-owner" => Repository.Own(job),
            "archive-facts" => Repository.Facts(),
            "positions" => Upstream.Positions(Patroni.IsStandby),
            "upstream-archive" => Upstream.Archive(),
            "last-position" => InMemoryUpstream.LastPosition(),
            "backup"
            or "restore"
            or "restore-point"
            or "restore-point-note"
            or "archive-check"
            or "aside"
            or "undo"
            or "discard"
            or "export" => Repository.Run(job),
            "stanza" or "first-backup" => Upgrade.BackUp(job),
            "upgrade" => Upgrade.Run(job),
            "examine" => Import.Examine(job),
            "import" => Import.Request(job),
            "free-space" => new JobAnswer($"Avail\n{Import.FreeBytes}"),
            "certificates" => new JobAnswer(string.Concat(job.Secrets.Select(static s => $"file {s.Key}\n{s.Value}\n"))),
            "fetch" => Fetch(job),
            "followers" => new JobAnswer(string.Join('\n', Followers)),
            "catalogue" => Objects(),
            "objects" => Objects(IgnoresObjectChanges ? null : _topology),
            "package-use" => PackageUse,
            "sql-file" => RunFile(job),
            "drop" => Drop(job),
            "release" or "await-slots" or "drop-slots" or "alter-system" or "damaged-relations" => new JobAnswer(""),
            _ => throw new NotSupportedException(job.Purpose),
        };
    }

    private JobAnswer Access(JobRequest job) =>
        new(
            JsonSerializer.Serialize(
                from name in job["HAPG_HOSTS"].Split(',').Select(static h => h.Split('.')[0])
                let primary = name == Patroni.Leader && !Patroni.IsStandby
                select !Patroni.Runs(name)
                    ? new ServerAccess(name) { Error = "connection refused" }
                    : new ServerAccess(name)
                    {
                        Primary = primary,
                        WrongPasswords = primary ? Roles.Differing(job) : [],
                        Barriers = primary ? Roles.Barriers : [],
                    }
            )
        );

    private static JobAnswer Fetch(JobRequest job)
    {
        using RSA key = RSA.Create();
        key.ImportFromPem(job["HAPG_KEY"]);
        return new(
            string.Concat(
                from secret in job.Secrets
                from part in Encoding.UTF8.GetBytes(secret.Value).Chunk(256)
                select $"{secret.Key}|{Convert.ToBase64String(key.Encrypt(part, RSAEncryptionPadding.OaepSHA256))}\n"
            )
        );
    }

    // The first start makes what the manifest then has.
    private JobAnswer Objects(ClusterTopology? changed = null)
    {
        _objects = changed ?? _objects ?? _topology;
        RolesAndDatabases.UnionWith(_objects!.Postgres.Roles.Select(static r => $"role {r.Name}"));
        RolesAndDatabases.UnionWith(_objects.Postgres.Databases.Select(static d => $"database {d.Name}"));
        return new(
            string.Join(
                '\n',
                DeclaredItems
                    .Of(_objects!)
                    .Select(i => new[] { i.Key.Kind, i.Key.Name, i.Key.What, i.Key.Detail, Import.Closes(i.Key) ? "0" : i.Value })
                    .Concat(SqlFiles.Select(static f => new[] { ItemKey.Database, f.Database, $"file {f.File}", "", f.Sum }))
                    .Select(static l => JsonSerializer.Serialize(l))
            )
        );
    }

    private JobAnswer RunFile(JobRequest job)
    {
        if (BrokenFile is { } broken && job["HAPG_FILE"] == broken.File)
            return new JobAnswer("", broken.ExitCode, "it failed");
        SqlFiles.Add((job["HAPG_DATABASE"], job["HAPG_FILE"], job["HAPG_SUM"]));
        return job["HAPG_FILE"] == UnansweredFile ? new JobAnswer("", 2, "connection to server was lost") : new JobAnswer("");
    }

    private JobAnswer Drop(JobRequest job)
    {
        string[] chosen =
        [
            .. job.Words("HAPG_ROLES").Select(static r => $"role {r}"),
            .. job.Words("HAPG_DATABASES").Select(static d => $"database {d}"),
        ];
        if (job["HAPG_DROP"] == "1")
        {
            if (Use.Length > 0)
                return new JobAnswer("", 1, Use);
            RolesAndDatabases.ExceptWith(chosen);
        }
        return new JobAnswer(
            string.Concat(
                chosen.Where(RolesAndDatabases.Contains).Select(static c => $"{c.Replace(' ', '|')}|{(c[0] == 'd' ? "12 MB" : "")}\n")
            )
        );
    }

    // A port answers where a container of the service that publishes it runs on the host of that address.
    private JobAnswer Ports(JobRequest job) =>
        new(
            string.Join(
                '\n',
                job.Words("HAPG_ENDPOINTS")
                    .Select(static e => e.Split('|'))
                    .Where(e => Publishes(e[1], e[2]))
                    .Select(static e => $"port|{e[1]}|{e[2]}")
            )
        );

    private bool Publishes(string address, string port)
    {
        string service = port == $"{_topology!.PgBouncer.Port}" ? ServiceNames.PgBouncer : ServiceNames.HAProxy;
        string? node = Swarm.Nodes.FirstOrDefault(n => n.Status!.Addr == address)?.ID;
        return Swarm
            .ListTasks(new TasksListParameters { Filters = Filters.Of("service", $"{_topology.Name}_{service}") })
            .Any(t => t.NodeID == node && t.Status!.State == TaskState.Running);
    }

    private IReadOnlyList<string> Addresses(string service) =>
        Swarm.AddressesOf($"{_topology!.Name}_{service}", _topology.Networks.Application);

    private int? DataVersion(string member) =>
        Upgrade.Disks.TryGetValue(member, out InMemoryUpgrade.Disk? disk) ? disk.Version
        : Patroni.Starts.Contains(member) ? _topology!.Postgres.Version
        : null;

    private string? TaskOf(string member) => Swarm.RunningTasks($"{_topology!.Name}_{member}") is [.., var task] ? task : null;

    private static string Variable(SwarmService service, string name) =>
        service.Spec!.TaskTemplate!.ContainerSpec!.Env!.Single(e => e.StartsWith(name + "=", StringComparison.Ordinal))[
            (name.Length + 1)..
        ];
}
