using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Each member needs its data directory.</summary>
internal sealed class DirectoryRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    private const string Mount = "If a disk is only unmounted, mount it and restart Docker on its host instead.";

    public override IEnumerable<Finding> Find()
    {
        DeployedMember[] members = State.HasRun && !State.IsOffline ? State.Active(Deployed) : [];
        DirectoryState?[] directories = [.. members.Select(m => State.Directory(m.Host, m.Data))];
        if (members.Length == 0 || directories.Any(static d => d is not { HoldsDatabase: false }))
            return members.Zip(directories, Missing).OfType<Finding>();
        Finding lost = Outage("data-lost", Deployed.Name, "no member has any data");
        lost = Deployed.Backup is null ? lost : lost.Run(Hapg(directories.All(static d => d!.Ready) ? "restore" : "setup"));
        return [lost.Advise($"{Mount} Otherwise, only a backup can recover the data (docs/disaster-recovery.md).")];
    }

    private Finding? Missing(DeployedMember member, DirectoryState? directory)
    {
        // A running container keeps its mount even if the host has lost it.
        bool mayServe = View is null ? member.Service.ServiceStatus?.RunningTasks > 0 : State.Serves(Deployed, member.Name);
        if (directory is not { IsEmpty: true, Ready: false } || mayServe || State.Server(member.Name) is { Primary: true })
            return null;
        if (State.NodeOf(Deployed, member.Host) is not { } node || !NodeLabels.IsHost(Deployed, member.Host, node))
            return null;
        string what = $"the data directory {member.Data} is missing on {node.Hostname}",
            risk = $"If a disk is not mounted at {member.Data}, the new copy can fill the system disk of {node.Hostname}. {Mount}";
        RepairStep.Rebuild step = new(member, node) { Warning = directory.Deleted ? null : risk, IsTyped = !directory.Deleted };
        // Without the record in etcd, an empty member of an earlier release would bootstrap a new cluster.
        bool rebuilds =
            (View?.Leader is not null || State.Record.Known is { Lost: false }) && Manifest.Patroni.Members.Any(m => m.Name == member.Name);
        Finding finding = directory.Deleted
            ? Outage("directory-deleted", member.Name, what)
            : Outage("directory-missing", member.Name, what).First("If its disk is not mounted, mount it and restart Docker on that host.");
        return Repair(finding, rebuilds ? [step] : [])
            .Advise(step.IsTyped ? $"If the data is gone, add --confirm {member.Name} to copy it again." : "The data is copied again.");
    }
}
