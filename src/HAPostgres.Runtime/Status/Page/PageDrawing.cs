using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Status.Page;

/// <summary>What the drawing of the cluster says of its parts.</summary>
internal static class PageDrawing
{
    private static readonly DrawnPart s_unseen = new("unknown", DrawnLook.Unseen);

    public static DrawnState Of(ClusterTopology topology, PageState state)
    {
        Dictionary<(string Service, string Host), DrawnPart> parts = [];
        ILookup<string, PlacedService> placed = topology.PlacedByHost();
        foreach (HostTopology host in topology.Hosts)
        {
            string node = NodeOf(topology, state, host.Name);
            parts[("", host.Name)] = Host(state, node);
            foreach (PlacedService service in placed[host.Name])
                parts[(service.Name, host.Name)] = service.Role switch
                {
                    ServiceRole.Patroni => Member(state, service.Name),
                    ServiceRole.Etcd => Etcd(state, service.Name, node),
                    _ => Service(state, service.Name, node),
                };
        }
        bool seen = state.Members.IsCurrent(out IReadOnlyList<MemberStatus>? members);
        return new()
        {
            Leader = members?.FirstOrDefault(Leads)?.Name,
            Receiving = [.. (members ?? []).Where(Streams).Select(static m => m.Name)],
            Parts = parts,
            Caption = seen ? "" : "The leader is unknown. ",
        };
    }

    private static DrawnPart Host(PageState state, string node) =>
        !state.Nodes.IsCurrent(out IReadOnlyList<NodeStatus>? nodes) ? s_unseen
        : nodes.FirstOrDefault(n => n.Node == node) is not { } host ? new("not in the swarm", DrawnLook.Fault)
        : host.State == "active" ? new("", DrawnLook.Works)
        : new(host.State, DrawnLook.Fault);

    private static DrawnPart Member(PageState state, string name) =>
        !state.Members.IsCurrent(out IReadOnlyList<MemberStatus>? members) ? s_unseen
        : members.FirstOrDefault(m => m.Name == name) is not { } member ? new("down", DrawnLook.Fault)
        : Leads(member) ? new($"leader, timeline {member.Timeline}", DrawnLook.Leads)
        : Streams(member) ? new($"{Role(member)}, {Lag(member)}", DrawnLook.Works)
        : new($"{Role(member)}, {member.State}", DrawnLook.Fault);

    private static DrawnPart Etcd(PageState state, string name, string node) =>
        Service(state, name, node) is { Look: not DrawnLook.Works } task ? task
        : !state.Etcd.IsCurrent(out IReadOnlyList<EtcdView>? members) ? s_unseen
        : members.FirstOrDefault(m => m.Name == name) is not { Healthy: true } member ? new("not responding", DrawnLook.Fault)
        : new(member.Leader ? "healthy, leader" : "healthy", DrawnLook.Works);

    private static DrawnPart Service(PageState state, string name, string node) =>
        !state.Tasks.IsCurrent(out IReadOnlyList<TaskStatusRow>? tasks) ? s_unseen
        : tasks.FirstOrDefault(t => t.Service == name && t.Node == node) is not { } task ? new("not running", DrawnLook.Fault)
        : new(task.State, task.State == "running" ? DrawnLook.Works : DrawnLook.Fault);

    /// <summary>The node that a host is: <c>setup --map</c> may have mapped it to one of another name, where its members run.</summary>
    private static string NodeOf(ClusterTopology topology, PageState state, string host)
    {
        string label = $"{topology.LabelPrefix}patroni={host}",
            other = $"{topology.LabelPrefix}etcd={host}";
        return (state.Nodes.Rows ?? []).FirstOrDefault(n => n.Labels.Split(", ").Any(l => l == label || l == other))?.Node ?? host;
    }

    private static bool Leads(MemberStatus member) => MemberView.Serves(member.Role, member.State);

    /// <summary>Patroni 3.0, in older PostgreSQL 15 images, says "running" of replicas that stream.</summary>
    private static bool Streams(MemberStatus member) =>
        !Leads(member) && (member.State == "streaming" || (member.State == "running" && member.LagBytes is not null));

    private static string Role(MemberStatus member) => member.Role.Replace('_', ' ');

    private static string Lag(MemberStatus member) =>
        member.LagBytes switch
        {
            null => "lag unknown",
            < 1 << 10 and var bytes => $"lag {bytes} B",
            < 1 << 20 and var bytes => $"lag {bytes >> 10} kB",
            var bytes => $"lag {bytes >> 20} MB",
        };
}
