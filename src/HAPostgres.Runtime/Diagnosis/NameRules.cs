using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Swarm;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Each host must resolve the DNS names of the tasks on the other hosts.</summary>
internal sealed class NameRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    private const string Id = "overlay-names";

    public const string TimeoutAdvice =
        "Docker forwards a name that it lacks to the host's name servers, so a timeout can hide a lost name. Check that the host is not "
        + "overloaded and that its name servers respond, then run the command again. If the timeouts persist, see "
        + "docs/troubleshooting.md#names-are-lost-after-a-partition.";

    /// <returns>Members first, because they explain most symptoms. The leader follows the others, which its switchover needs.</returns>
    public override IEnumerable<Finding> Find() =>
        OverlayProbe
            .LostNames(State.Overlay)
            .GroupBy(lost => ServiceKinds.KeyOf(Deployed, lost.Target.Service))
            .OrderBy(service => ServiceKinds.Of(Deployed, service.Key) is not (ServiceKind.Etcd or ServiceKind.Patroni))
            .ThenBy(service => (service.Key == View?.Leader?.Name, service.Key))
            .Select(service =>
                Of(service.Key, [.. service.Select(static s => s.Source).Distinct()], [.. service.Select(static s => s.Target)])
            )
            .Concat(Unchecked());

    /// <summary>The findings of an <see cref="OverlayTest"/>. Its tasks are new, so replacing them would not help.</summary>
    public static IEnumerable<Finding> OfNewTasks(Dictionary<string, Observation<OverlayProbe.Path[]>> paths) =>
        from lost in OverlayProbe.LostNames(paths)
        group lost.Target.Host by lost.Source into owners
        select Warning(Id, owners.Key, $"packets pass, but Swarm's DNS does not resolve the names of new tasks on {List(owners.Order())}")
            .Advise("Allow 7946/tcp and 7946/udp between the hosts. If they are open, see docs/troubleshooting.md.");

    private IEnumerable<Finding> Unchecked() =>
        from lookup in OverlayProbe.UncheckedNames(State.Overlay)
        group lookup.Target.Name by lookup.Source into names
        from finding in ReadRules.UnreadOn(names.Key, $"Swarm's DNS on {names.Key}: lookups of {List(names.Distinct().Order())} timed out")
        select finding with
        {
            Remedy = TimeoutAdvice,
        };

    private Finding Of(string service, string[] sources, OverlayProbe.Target[] targets)
    {
        string names = List(targets.Select(static t => t.Name).Distinct().Order()),
            owners = List(targets.Select(static t => t.Host).Distinct().Order());
        Finding finding = Outage(Id, service, $"Swarm's DNS on {List(sources)} does not resolve {names} to the running task on {owners}");
        if (targets.Any(static t => t.LacksAlias))
            return Repair(finding.Advise("The service no longer has this alias."));
        finding = finding.First(
            "Check that 7946/tcp and 7946/udp are open between the hosts. If the network was interrupted, wait "
                + "a minute and run 'doctor' again."
        );
        DeployedMember[][] groups = [State.Active(Deployed), State.Active(Deployed, MemberKind.Etcd)];
        var peers = groups.Where(g => g.Any(m => m.Name == service)).SelectMany(static g => g);
        if (peers.FirstOrDefault(m => m.Name != service && !Runs(m)) is { } down)
            finding = finding.Advise($"If possible, start {down.Name} first. Without it, replacing this task can interrupt writes.");
        // Patroni does not start PostgreSQL in a new container during maintenance.
        if (State.IsPaused && ServiceKinds.Of(Deployed, service) == ServiceKind.Patroni)
            finding = finding.Advise("PostgreSQL stays stopped in a new task until you run 'resume'.");
        else if (service == View?.Leader?.Name && Deployed.Patroni.Members.Count > 1)
            finding = finding.Advise(
                "This is the leader, so repair it after the other members. Run 'switchover' first to avoid a failover."
            );
        Invocation replace = Invocation.Docker($"service update --force {targets[0].Service}");
        return finding.Advise($"If the name is still missing, run '{replace}'. Update one service at a time.", replace);
    }

    private bool Runs(DeployedMember member) =>
        State.TasksOf(member.Service).Any(t => t.Status?.State == TaskState.Running && State.Nodes.Any(n => n.Ready && n.Id == t.NodeID));
}
