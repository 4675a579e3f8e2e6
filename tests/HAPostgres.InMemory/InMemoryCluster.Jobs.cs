using System.Security.Cryptography;
using System.Text;
using Docker.DotNet.Models;
using HAPostgres.Objects;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Proxies;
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

/// <summary>Passes each job to the part of the simulator that answers it.</summary>
internal sealed partial class InMemoryCluster
{
    /// <summary>Who streams from the leader, as it names itself.</summary>
    public List<string> Followers { get; } = [];

    /// <summary>Which extensions and locales the databases use.</summary>
    public JobAnswer PackageUse { get; set; } = JobAnswer.Of(Array.Empty<PackageUse>());

    /// <summary>What each image answers when it is asked for its security updates.</summary>
    public JobAnswer Updates { get; set; } = new("");

    /// <summary>What an image of this name says of what it lacks and has.</summary>
    public Func<string, JobAnswer> Contents { get; set; } = static _ => JobAnswer.Of(new ImageContents([], []));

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
            Recovery.RestoreData => Catalog.Recover(Repository.Run(job)),
            Recovery.Undo or Recovery.Lend or MemberData.Retain or MemberData.Discard => Repository.Run(job),
            RepositoryJob.UpdateStanza or UpgradeSteps.BackUpIfDue => Upgrade.BackUp(job),
            _ => null,
        };

    private JobAnswer? AskPostgres(JobRequest job) =>
        job.Request switch
        {
            ServerAccess.Request request => Access(job, request),
            MemberWork.Request => Patroni.Work.Read(job.Members, Patroni.Runs),
            ReplayRelease.Request request => JobAnswer.Of(Patroni.Work.Release(request.Member)),
            AccessRepair.Request request => Catalog.Restore(request),
            DatabaseFacts.Request => JobAnswer.Of(new DatabaseFacts([], new(0, TimeSpan.Zero), "7000000000000000001")),
            MemberActivity.Request => Activity.Read(job.Members, Patroni),
            ServerSettings.Request => Patroni.Settings(job.Members, Roles.MonitorError(job)),
            PasswordChange.Request request => Roles.Change(job, request),
            WalPosition.Request request => Upstream.Positions(request, Patroni.IsStandby),
            DemoteWorkflow.LastPosition => InMemoryUpstream.LastPosition(),
            Runtime.Workflows.Rotation.Followers.Request => JobAnswer.Of(Followers),
            DeclaredObjects.ReadObjects => Catalog.Read(),
            DeclaredObjects.ChangeObjects request => Catalog.Change(request),
            LeaderLosses.Request request => Patroni.Work.ReadLosses(request.Leader),
            RestoredAccess.Record => JobAnswer.Done,
            Runtime.Postgres.PackageUse.Request => PackageUse,
            SqlFileRun.Request request => Catalog.RunFile(request),
            ObjectRemoval.Request request => Catalog.Drop(request),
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
            Runtime.Proxies.Poolers.Reconnect => JobAnswer.Of(JobAnswer.ReadEach([], static _ => null, static _ => "")),
            PoolProbe.Request => Poolers.Pools(),
            UpgradeJobs.Request<object> request => Upgrade.Run(job, request),
            ImportService.Examine => Import.Examine(job),
            ImportService.Compare => JobAnswer.Of(Import.Differences),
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
                    Objects = primary ? [.. Catalog.Items(InternalObjects.Of(_topology!))] : [],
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
}
