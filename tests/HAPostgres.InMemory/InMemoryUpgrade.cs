using System.Globalization;
using System.Text.Json.Nodes;
using HAPostgres.Objects;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Upgrade;

namespace HAPostgres.InMemory;

/// <summary>
/// Models hapg_agent/upgrade: its jobs, the phase in etcd, and the hook in a member's entrypoint. It omits Patroni's check
/// of the system identifier, so the workflow alone must keep the versions apart.
/// </summary>
internal sealed class InMemoryUpgrade(InMemoryCluster cluster, TimeProvider clock)
{
    private UpgradeJobs.Settings? _settings;
    private string? _segment;
    private long _paused;

    /// <summary>After a handover, the only member that may become the leader.</summary>
    private string? _successor;

    public string Phase { get; private set; } = "prepared";

    /// <summary>By member; empty until the first job.</summary>
    public SortedDictionary<string, Disk> Disks { get; } = new(StringComparer.Ordinal);

    /// <summary>Error messages by command, or for "pg_upgrade".</summary>
    public Dictionary<string, string> Faults { get; } = [];

    /// <summary>The commands that succeeded.</summary>
    public List<string> Done { get; } = [];

    /// <summary>The versions that have accepted writes, in order.</summary>
    public List<int> Writers { get; } = [];

    public HashSet<string> Violations { get; } = [];

    /// <summary>The version whose WAL the repository accepts, and whether it has a backup since the stanza was updated.</summary>
    public (int Version, bool HasBackup) Stanza { get; private set; }

    public long FreeBytes { get; set; } = 50L << 30;

    public UpgradeChecks.Report Trial { get; set; } = new(100 << 20, 4, [], [], "");

    /// <summary>While this is set, pg_upgrade does not end.</summary>
    public bool IsSlow { get; set; }

    private InMemoryPatroni Patroni => cluster.Patroni;

    private int Old => _settings!.OldVersion;

    private int New => _settings!.NewVersion;

    private string Leader => _settings!.Leader;

    private string Kept => _settings!.Kept;

    private int? Serving => Patroni.Leader is { } leader && Patroni.Runs(leader) ? Disks[leader].Version : null;

    public static int VersionOf(string image) => int.Parse(image.Split("-pg")[1].AsSpan(0, 2), CultureInfo.InvariantCulture);

    public void LoseState() => (Phase, _segment) = ("prepared", null);

    public JobAnswer Run(JobRequest job, UpgradeJobs.Request<object> request)
    {
        (string command, string name, UpgradeJobs.Settings settings) = request;
        if (settings.Id != _settings?.Id)
            LoseState();
        _settings = settings;
        if (Disks.Count == 0)
            Stanza = (Old, true);
        foreach (string member in settings.Replicas.Concat([Leader, Kept]))
            Disks.TryAdd(member, new() { Version = Old });
        // The job "stop" fails at the worst time: after it has paused the poolers and stopped the servers.
        if (command == "stop" && Phase == "paused")
            Stop();
        if (Faults.TryGetValue(command, out string? fault) || !Execute(command, Disks[name], VersionOf(job.Image)))
            return JobAnswer.Failure(
                fault ?? (Phase == "failed" ? Faults.GetValueOrDefault("pg_upgrade") : null) ?? $"not possible in '{Phase}'"
            );
        Done.Add(command);
        return command switch
        {
            "space" => JobAnswer.Of(FreeBytes),
            "trial" => JobAnswer.Of(Trial),
            "state" or "cancel" => JobAnswer.Of(new UpgradeProgress(Phase, _paused, _segment)),
            _ => JobAnswer.Done,
        };
    }

    /// <summary>The jobs "stanza" and "first-backup".</summary>
    public JobAnswer BackUp(JobRequest job)
    {
        JobAnswer answer = cluster.Repository.Run(job);
        if (Disks.Count == 0 || answer.ExitCode != 0)
            return answer;
        (int version, bool backup) = (VersionOf(job.Image), job.Request is UpgradeSteps.BackUpIfDue);
        if (version != Serving || (backup && version != Stanza.Version))
            return JobAnswer.Failure("the repository does not match the leader");
        if (backup || version != Stanza.Version)
            Stanza = (version, backup);
        return answer;
    }

    /// <summary>Whether the entrypoint waits, or the member needs a leader before it can start.</summary>
    public bool Waits(string member) => Disks.GetValueOrDefault(member)?.Waits == true;

    /// <param name="members">The members whose containers run.</param>
    public void Settle(DeployedMember[] members, Action settlePatroni)
    {
        // The replicas continue once the first round has elected a leader.
        for (int round = 0; round < 2; round++)
        {
            foreach (DeployedMember m in members)
                Disks[m.Name].Waits = !Start(m.Name, Disks[m.Name], VersionOf(m.Service.Spec!.TaskTemplate!.ContainerSpec!.Image!));
            settlePatroni();
            Observe();
        }
    }

    private void Observe()
    {
        foreach (string member in Patroni.Running)
            Disks[member].AtCheckpoint = false;
        if (Patroni.Running.DistinctBy(m => Disks[m].Version).Count() > 1)
            Violations.Add($"two versions run in the phase '{Phase}'");
        if (Phase == "committed" && !Disks[Kept].AtCheckpoint)
            Violations.Add("the kept member has started");
        if (Phase != "finished" && (Disks[Kept].Version != Old || Disks[Kept].Started))
            Violations.Add($"the kept member's data was changed in the phase '{Phase}'");
        if (Serving is not { } version)
            return;
        _successor = null;
        if (Writers.LastOrDefault() != version)
            Writers.Add(version);
        if (version == New)
            cluster.Poolers.Paused.Clear();
    }

    private bool Execute(string command, Disk disk, int image)
    {
        switch (command)
        {
            case "stage":
                disk.Discard();
                return disk.HasPrograms = image == Old;
            case "prepare":
                return disk.HasSettings = disk.HasPrograms && image == New;
            case "pause" when Patroni.Leader == Leader && Phase is "prepared" or "paused":
                (Phase, Patroni.Paused) = ("paused", true);
                return true;
            case "cancel" when Phase is "prepared" or "paused" or "stopped" or "failed":
                (Phase, Patroni.Paused) = ("rolled-back", false);
                return true;
            case "roll-back" when Phase == "committed" && Patroni.Leader is null:
                HandOver("rolled-back", _settings!.OldConfiguration, Kept);
                return true;
            case "wait" when Phase == "committed" && Serving == New && Patroni.Synchronous.Any():
                Configure(_settings!.NewConfiguration);
                return true;
            case "clean" when Phase == "finished" ? disk.Converted : !disk.Started:
                disk.Discard();
                return true;
        }
        return command switch
        {
            "space" or "state" or "cancel" or "clean" => true,
            "pause" or "wait" => false,
            "stage-trial" => image == Old,
            "trial" => image == New && Serving == Old,
            "stop" => Advance("stopped", "paused"),
            "analyze" => Serving == New,
            "extensions" => Serving == New && _settings!.ExtensionCheck == ObjectScript.ExtensionCheck,
            "check-kept" => disk.HasPrograms && disk.AtCheckpoint,
            "roll-back" => Phase == "rolled-back",
            "finish" => Advance("finished", "committed", "prepared"),
            _ => throw new NotSupportedException(command),
        };
    }

    private bool Advance(string phase, params string[] allowed) => (Phase = allowed.Contains(Phase) ? phase : Phase) == phase;

    private void Stop()
    {
        _paused = clock.GetUtcNow().ToUnixTimeSeconds();
        foreach (string address in cluster.Poolers.Addresses)
            cluster.Poolers.Pause(address);
        foreach (string member in Patroni.Running)
        {
            Patroni.Stop(member);
            Disks[member].AtCheckpoint = true;
        }
    }

    private void Configure(JsonObject configuration) => Patroni.Replace(configuration.DeepClone().AsObject());

    private void HandOver(string phase, JsonObject configuration, string successor)
    {
        (Phase, _successor) = (phase, successor);
        Configure(configuration);
    }

    /// <returns>Whether PostgreSQL can start.</returns>
    private bool Start(string member, Disk disk, int image)
    {
        if (disk.HasSettings && !(image == New ? Convert(member, disk) : Revert(disk)))
            return false;
        disk.Version ??= Serving;
        if (disk.Version is { } version && version != image)
            Violations.Add($"{member} starts version {image} with the data of version {version}");
        return disk.Version == image && (_successor is null || _successor == member || Disks[_successor].Version != image);
    }

    private bool Convert(string member, Disk disk)
    {
        if (disk.Converted)
            return true;
        if (member == Leader && Phase == "stopped")
        {
            disk.Started = disk.AtCheckpoint;
            if (!disk.AtCheckpoint || Faults.ContainsKey("pg_upgrade"))
                Phase = "failed";
            else if (!IsSlow)
            {
                _segment = "000000010000000000000008";
                HandOver("committed", _settings!.NewConfiguration, Leader);
                Patroni.Dynamic["loop_wait"] = 1;
            }
        }
        if (Phase != "finished" && (Phase != "committed" || member == Kept))
            return false;
        disk.Started = true;
        bool relinks = member != Leader && Phase == "committed" && disk.AtCheckpoint;
        if (relinks && Serving != New)
            return false;
        disk.Version = relinks || member == Leader ? New : null;
        return disk.Converted = true;
    }

    private bool Revert(Disk disk)
    {
        if (!disk.Started || Phase != "rolled-back")
            return !disk.Started;
        if (disk.Converted)
            disk.Version = null;
        disk.Discard();
        return true;
    }

    /// <summary>A member's data directory and the files of member.py.</summary>
    internal sealed class Disk
    {
        /// <summary>Null if the member must copy the data.</summary>
        public int? Version { get; set; }

        /// <summary>Whether PostgreSQL has not run since the job "stop".</summary>
        public bool AtCheckpoint { get; set; }

        public bool HasPrograms { get; set; }

        public bool HasSettings { get; set; }

        public bool Started { get; set; }

        public bool Converted { get; set; }

        public bool Waits { get; set; }

        public void Discard() => HasPrograms = HasSettings = Started = Converted = false;
    }
}
