namespace HAPostgres.Runtime.Status.Page;

/// <summary>Something that changed between two looks.</summary>
/// <param name="Where">A member, a host or a service.</param>
internal sealed record PageEvent(DateTimeOffset At, string Where, string What)
{
    /// <summary>Compares what both looks saw: a look that failed is an event, and no change of the cluster.</summary>
    public static IEnumerable<PageEvent> Between(PageState before, PageState after)
    {
        if (Sight(before.Members, after.Members) is { } members)
            yield return new(after.At, "patroni", members);
        if (Sight(before.Nodes, after.Nodes) is { } swarm)
            yield return new(after.At, "swarm", swarm);
        if (before.Members.Rows is { } old && after.Members.IsCurrent(out IReadOnlyList<MemberStatus>? now))
        {
            if (old.Any(Leads) && !now.Any(Leads))
                yield return new(after.At, "patroni", "no leader, writes are unavailable");
            foreach (MemberStatus member in now)
            {
                MemberStatus? was = old.FirstOrDefault(m => m.Name == member.Name);
                if (was?.Role != member.Role || was.State != member.State)
                    yield return new(
                        after.At,
                        member.Name,
                        Leads(member)
                            ? $"is the leader on timeline {member.Timeline}"
                            : $"is {member.Role.Replace('_', ' ')}, {member.State}"
                    );
            }
            foreach (MemberStatus gone in old.Where(m => now.All(n => n.Name != m.Name)))
                yield return new(after.At, gone.Name, "is down or has left the Patroni cluster");
        }
        if (before.Nodes.Rows is { } nodes && after.Nodes.IsCurrent(out IReadOnlyList<NodeStatus>? hosts))
        {
            foreach (NodeStatus host in hosts.Where(h => nodes.Any(n => n.Node == h.Node && n.State != h.State)))
                yield return new(after.At, host.Node, $"is {host.State}");
        }
        if (before.Failures.Rows is { } failures && after.Failures.IsCurrent(out IReadOnlyList<FailureRow>? all))
        {
            foreach (FailureRow failure in all.Except(failures))
                yield return new(after.At, failure.Service, $"on {failure.Node}: {failure.Error}");
        }
    }

    private static bool Leads(MemberStatus member) => Cluster.MemberView.Serves(member.Role, member.State);

    /// <returns>Null while a part stays in sight or out of it.</returns>
    private static string? Sight<T>(PagePart<T> before, PagePart<T> after) =>
        (before.Unseen, after.Unseen) switch
        {
            (null, { } reason) => $"could not be read: {reason}",
            ({ }, null) when before.Rows is not null => "is reachable again",
            _ => null,
        };
}
