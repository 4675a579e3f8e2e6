using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Objects;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Status;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.DatabaseRestore;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Import;
using HAPostgres.Runtime.Workflows.Leaders;
using HAPostgres.Runtime.Workflows.Members;
using HAPostgres.Runtime.Workflows.Repair;
using HAPostgres.Runtime.Workflows.Restore;
using HAPostgres.Runtime.Workflows.Rotation;
using HAPostgres.Runtime.Workflows.Standby;
using HAPostgres.Runtime.Workflows.Upgrade;

namespace HAPostgres.InMemory;

/// <summary>
/// A cluster on an <see cref="InMemorySwarm"/>: what its hosts, its etcd, its Patroni and its poolers answer to the one-shot services that
/// the product sends. No published port answers on this machine, so everything is asked from inside.
/// </summary>
internal sealed class InMemoryCluster : IDisposable
{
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

    /// <summary>Objects of the bootstrap that the server has lost.</summary>
    public HashSet<ItemKey> LostObjects { get; } = [];

    public InMemoryActivity Activity { get; } = new();

    public InMemoryPoolers Poolers { get; }

    public InMemoryRepository Repository { get; }

    public InMemoryRoles Roles { get; }

    public InMemoryDatabases Databases { get; }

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
    public JobAnswer PackageUse { get; set; } = JobAnswer.Of(Array.Empty<PackageUse>());

    /// <summary>An SQL file that fails, and the error code of its job.</summary>
    public (string File, string Code)? BrokenFile { get; set; }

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
    public Func<string, JobAnswer> Contents { get; set; } = static _ => JobAnswer.Of(new ImageContents([], []));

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
                .Where(m => m.Kind == kind),
        ];

    private void SettleEtcd()
    {
        var containers =
            from member in _topology is null ? [] : Members(MemberKind.Etcd)
            from task in Swarm.Reached(member.Service.Spec!.Name!).TakeLast(1)
            let environment = task.Spec!.ContainerSpec!.Env!
            select new InMemoryRaft.Container(member.Name, HostOf(task.NodeID!), task.ID!, environment, _topology!.Etcd.ClientPort);
        Raft.Settle([.. containers]);
    }

    private JobAnswer Answer(JobRequest job)
    {
        Settle();
        if (Patroni.CommitsWait && NeedsReplica(job.Request))
            return JobAnswer.Failure("no replica can confirm a commit");
        return job.Request is null
            ? RunScript(job)
            : AskHost(job) ?? AskEtcd(job) ?? AskRepository(job) ?? AskPostgres(job) ?? Databases.Answer(job) ?? AskService(job);
    }

    /// <summary>The jobs that call <c>writable_leader</c>. The repairs commit locally.</summary>
    private static bool NeedsReplica(object? request) =>
        request
            is PasswordChange.Request { Leader: null }
                or DeclaredObjects.ChangeObjects
                or SqlFileRun.Request
                or ObjectRemoval.Request { Drop: true }
                or DatabaseJobs.Load
                or DatabaseJobs.Publish
                or DatabaseJobs.Drop;

    private JobAnswer RunScript(JobRequest job) =>
        job.Purpose switch
        {
            "updates" => Updates,
            "image" => Contents(job.Image),
            "pull" => new(""),
            _ => throw new NotSupportedException(job.Purpose),
        };

    private JobAnswer? AskHost(JobRequest job) =>
        job.Request switch
        {
            HostProbe.Request request => Hosts.Probe(job.NodeId!, request),
            ImagePull.Tag request => Hosts.Tag(request),
            OldImages.Request => JobAnswer.Of(Array.Empty<string>()),
            HostPreparation request => Hosts.Prepare(job.NodeId!, request),
            DataRemover.Request request => Hosts.Remove(job.NodeId!, request),
            OverlayProbe.Request request => Hosts.Ping(job.NodeId!, request),
            HostFacts.Request request => Hosts.Facts(job.NodeId!, request),
            ResourceProbe.Request => Hosts.Stats(job.NodeId!),
            ResourceProbe.ReadRecords => Hosts.UsageRecords(job.Members),
            ImportChecks.FreeSpace => JobAnswer.Of(Import.FreeBytes),
            PublishedPorts.Request request => JobAnswer.Of(request.Postgres.Concat(request.Https).Where(Publishes)),
            CertificateProbe.Request request => JobAnswer.Of(request.Files.Select(f => job.Secrets[f])),
            SecretFetch.Request request => Fetch(job, request),
            _ => null,
        };

    private JobAnswer? AskEtcd(JobRequest job) =>
        job.Request switch
        {
            Election.RestartPatroni request => Record.RestartPatroni(ServiceKinds.KeyOf(_topology!, request.Service)),
            ClusterRecord.Request or Election.Examine or Election.Select or Election.Confirm when !Etcd!.HasQuorum => JobAnswer.Failure(
                "no etcd member responded"
            ),
            ClusterRecord.Request => Record.Read(Patroni.Dynamic, Patroni.Voters),
            Election.Examine request => Record.Examine(request.Member),
            Election.Confirm => Record.Confirm(),
            EtcdReduction.Discard request => Record.Discard(request.Member),
            EtcdReduction.Reduce => Etcd!.Reduce(),
            Election.Release => Record.Release(Members(MemberKind.Patroni).Single(m => m.Host == HostOf(job.NodeId!)).Name),
            Election.Select request => Record.Select(request.Member),
            EtcdProbe.Request request => Etcd!.Health(request),
            EtcdAdministration.FreeSpace => Etcd!.FreeRoom(),
            EtcdAdministration.ReadMembers
            or EtcdAdministration.ChangeMembers
            or EtcdAdministration.ReadKey
            or EtcdAdministration.WriteKey
            or EtcdAdministration.ClearKeys => Etcd!.Administer(job.Request),
            _ => null,
        };

    private JobAnswer? AskRepository(JobRequest job) =>
        job.Request switch
        {
            BackupProbe.Request => Repository.List(),
            BackupProbe.ReadFacts or BackupProbe.ReadRecordedFacts => Repository.Facts(),
            Recovery.SelectBackup => JobAnswer.Of(Repository.Selection),
            FinalWal.Switch or FinalWal.Push => Repository.Archive(job, Patroni.Leader),
            TargetCluster.LastTimeline => JobAnswer.Of(4),
            Verification.Request => Repository.Verify(job),
            ArchiveOwnership.Request request => Repository.Own(job, string.Join(' ', request.Action)),
            UpstreamArchive.Request => Upstream.Archive(),
            ManualBackup.Request or ArchiveCheck.Request or RestorePointWriter.Create or RestorePointWriter.Annotate => Repository.Run(job),
            Recovery.RestoreData or Recovery.Undo or Recovery.Lend or MemberData.Retain or MemberData.Discard => Repository.Run(job),
            RepositoryJob.UpdateStanza or UpgradeSteps.BackUpIfDue => Upgrade.BackUp(job),
            _ => null,
        };

    private JobAnswer? AskPostgres(JobRequest job) =>
        job.Request switch
        {
            ServerAccess.Request request => Access(job, request),
            MemberWork.Request => Patroni.Work.Read(job.Members, Patroni.Runs),
            ReplayRelease.Request request => JobAnswer.Of(Patroni.Work.Release(request.Member)),
            AccessRepair.Request request => Restore(request),
            DatabaseFacts.Request => JobAnswer.Of(new DatabaseFacts([], new(0, TimeSpan.Zero), "7000000000000000001")),
            MemberActivity.Request => Activity.Read(job.Members, Patroni),
            ServerSettings.Request => Patroni.Settings(job.Members, Roles.MonitorError(job)),
            PasswordChange.Request request => Roles.Change(job, request),
            WalPosition.Request request => Upstream.Positions(request, Patroni.IsStandby),
            DemoteWorkflow.LastPosition => InMemoryUpstream.LastPosition(),
            Runtime.Workflows.Rotation.Followers.Request => JobAnswer.Of(Followers),
            DeclaredObjects.ReadObjects => Objects(),
            DeclaredObjects.ChangeObjects => Objects(IgnoresObjectChanges ? null : _topology),
            Runtime.Postgres.PackageUse.Request => PackageUse,
            SqlFileRun.Request request => RunFile(request),
            ObjectRemoval.Request request => Drop(request),
            DamagedRelations.Request => JobAnswer.Of(new Dictionary<string, string>()),
            LogicalSlotCopies.Request => JobAnswer.Of(Array.Empty<string>()),
            DroppedSlots.Request or AlteredSettings.Request => JobAnswer.Done,
            _ => null,
        };

    private JobAnswer AskService(JobRequest job) =>
        job.Request switch
        {
            MemberProbe.Request request => Patroni.Probe(request.Members),
            PatroniApi.Request request => _api.Ask(request),
            Switchover.Move request => _switchover.Run(request),
            SyncStandbyHandover.Request => JobAnswer.Done,
            Runtime.Proxies.Poolers.Request request => Poolers.Look(request.Resume),
            PoolProbe.Request => Poolers.Pools(),
            UpgradeJobs.Request<object> request => Upgrade.Run(job, request),
            ImportService.Examine => Import.Examine(job),
            ImportProgress.Request request => Import.Request(request.Command),
            _ => throw new NotSupportedException(job.Purpose),
        };

    private JobAnswer Access(JobRequest job, ServerAccess.Request request) =>
        JobAnswer.Of(
            from name in job.Members
            let primary = name == Patroni.Leader && !Patroni.IsStandby
            select !Patroni.Runs(name)
                ? new ServerAccess(name) { Error = "connection refused" }
                : new ServerAccess(name)
                {
                    Primary = primary,
                    CommitsWait = primary && Patroni.CommitsWait,
                    WrongPasswords = primary ? Roles.Differing(job, request.Roles) : [],
                    Barriers = primary ? Roles.Barriers : [],
                    Objects = primary ? [.. Items(InternalObjects.Of(_topology!))] : [],
                }
        );

    private static JobAnswer Fetch(JobRequest job, SecretFetch.Request request)
    {
        using RSA key = RSA.Create();
        key.ImportFromPem(request.Key);
        return JobAnswer.Of(
            request.Files.Select(file =>
                Encoding.UTF8.GetBytes(job.Secrets[file]).Chunk(256).Select(part => key.Encrypt(part, RSAEncryptionPadding.OaepSHA256))
            )
        );
    }

    // The first start makes what the manifest then has.
    private JobAnswer Objects(ClusterTopology? changed = null)
    {
        _objects = changed ?? _objects ?? _topology;
        RolesAndDatabases.UnionWith(_objects!.Postgres.Roles.Select(static r => $"role {r.Name}"));
        RolesAndDatabases.UnionWith(_objects.Postgres.Databases.Select(static d => $"database {d.Name}"));
        return JobAnswer.Of(
            Items(DeclaredItems.Of(_objects))
                .Concat(SqlFiles.Select(static f => new DeclaredObjects.Item(ItemKey.Database, f.Database, $"file {f.File}", "", f.Sum)))
        );
    }

    private IEnumerable<DeclaredObjects.Item> Items(IEnumerable<DeclaredItem> declared) =>
        from item in declared
        where !LostObjects.Contains(item.Key)
        select new DeclaredObjects.Item(
            item.Key.Kind,
            item.Key.Name,
            item.Key.What,
            item.Key.Detail,
            Import.Closes(item.Key) ? "0" : item.Value
        );

    private JobAnswer Restore(AccessRepair.Request request)
    {
        LostObjects.ExceptWith(
            InternalObjects.Of(_topology!).Where(i => request.Script.Contains(i.Set, StringComparison.Ordinal)).Select(static i => i.Key)
        );
        return JobAnswer.Done;
    }

    private JobAnswer RunFile(SqlFileRun.Request request)
    {
        if (BrokenFile is { } broken && request.File == broken.File)
            return JobAnswer.Failure("it failed", broken.Code);
        SqlFiles.Add((request.Database, request.File, request.Sum));
        return request.File == UnansweredFile ? JobAnswer.Failure("connection to server was lost") : JobAnswer.Done;
    }

    private JobAnswer Drop(ObjectRemoval.Request request)
    {
        ObjectRemoval.Found[] chosen =
        [
            .. request.Roles.Select(static r => new ObjectRemoval.Found("role", r, null)),
            .. request.Databases.Select(static d => new ObjectRemoval.Found("database", d, "12 MB")),
        ];
        if (request.Drop)
        {
            if (Use.Length > 0)
                return JobAnswer.Failure(Use);
            RolesAndDatabases.ExceptWith(chosen.Select(static c => $"{c.Kind} {c.Name}"));
        }
        return JobAnswer.Of(chosen.Where(c => RolesAndDatabases.Contains($"{c.Kind} {c.Name}")));
    }

    // A port answers where a container of the service that publishes it runs on the host of that address.
    private bool Publishes(string endpoint)
    {
        int colon = endpoint.LastIndexOf(':');
        (string address, string port) = (endpoint[..colon], endpoint[(colon + 1)..]);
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
        : Patroni.Starts.Contains(member) && !Record.DiskOf(member).IsEmpty ? _topology!.Postgres.Version
        : null;

    private string HostOf(string node) => Swarm.Nodes.Single(n => n.ID == node).Description!.Hostname!;

    private string? TaskOf(string member) => Swarm.RunningTasks($"{_topology!.Name}_{member}") is [.., var task] ? task : null;
}
