namespace HAPostgres.Runtime.Etcd;

/// <summary>
/// From the members that etcd has to those that the manifest wants, one step at a time and never below the quorum. Pure: it is asked anew
/// after every step, so it does not matter where an earlier run was interrupted.
/// </summary>
internal static class EtcdSteps
{
    private const string DemotedReason = "it is recorded as a learner and must rejoin to keep its vote with etcd 3.6";

    /// <param name="wanted">The manifest's members.</param>
    /// <param name="live">etcd's own list.</param>
    /// <param name="services">The services of etcd's members that exist, by the member's name.</param>
    /// <param name="leave">Which members that the manifest does not have may be taken off the list.</param>
    /// <returns>All steps that are left, in order, as if each one succeeds.</returns>
    /// <exception cref="DeployException">A step would take the quorum away.</exception>
    public static IReadOnlyList<EtcdStep> Of(
        IReadOnlyList<WantedEtcdMember> wanted,
        EtcdCluster live,
        IReadOnlyDictionary<string, EtcdService> services,
        MayLeave leave
    )
    {
        List<EtcdStep> steps = [];
        EtcdCluster now = live;
        Dictionary<string, EtcdService> placed = new(services);
        // Each step changes one entry, so this ends; the bound is against a mistake here.
        for (int guard = 0; guard < 100 && Next(wanted, now, placed, leave) is { } step; guard++)
        {
            steps.Add(step);
            now = After(step, wanted, now);
            if (step.Kind is EtcdStepKind.Start or EtcdStepKind.Place)
                placed[step.Member] = new EtcdService(wanted.Single(w => w.Name == step.Member).Host, LostData: false);
            if (step.Kind is EtcdStepKind.RemoveLost && placed.TryGetValue(step.Member, out EtcdService? lost))
                placed[step.Member] = lost with { LostData = false };
        }
        return steps;
    }

    private static EtcdStep? Next(
        IReadOnlyList<WantedEtcdMember> wanted,
        EtcdCluster live,
        Dictionary<string, EtcdService> services,
        MayLeave leave
    ) =>
        (live.Full ? new EtcdStep(EtcdStepKind.FreeRoom, "etcd") : null)
        ?? Lost(wanted, live, services, leave)
        ?? Missing(wanted, live, services)
        ?? Moved(wanted, live, services)
        ?? Readdressed(wanted, live, EtcdStepKind.RemoveHostUrl)
        ?? Demoted(wanted, live)
        ?? (leave == MayLeave.All ? Unwanted(wanted, live) : null)
        // Last, so that whoever stops before these steps has taken all others.
        ?? Readdressed(wanted, live, EtcdStepKind.AddHostUrl);

    // First, because etcd adds no member while a voting member is down.
    private static EtcdStep? Lost(
        IReadOnlyList<WantedEtcdMember> wanted,
        EtcdCluster live,
        Dictionary<string, EtcdService> services,
        MayLeave leave
    )
    {
        foreach (RegisteredMember member in live.Members.Where(static m => !m.Healthy))
        {
            WantedEtcdMember? keeper = wanted.FirstOrDefault(w => w.PeerUrl == member.PeerUrl);
            string? reason = keeper is null
                ? leave == MayLeave.Nobody
                    ? null
                    : member.Started
                        ? "it does not respond and is not in the manifest"
                        : "it never started and is not in the manifest"
                : !member.Started
                    ? null
                    : services.TryGetValue(keeper.Name, out EtcdService? service) && service.Host != keeper.Host
                        ? $"it does not respond on {service.Host}, and the manifest places it on {keeper.Host}"
                        : service is { LostData: true }
                            ? "it has lost its data and must rejoin as a new member"
                            : null;
            if (reason is not null)
                return new EtcdStep(EtcdStepKind.RemoveLost, NameOf(member, wanted), Guarded(live, member).Id, reason);
        }
        return null;
    }

    // One at a time: etcd takes one learner, and a second would only share the leader's attention.
    private static EtcdStep? Missing(IReadOnlyList<WantedEtcdMember> wanted, EtcdCluster live, Dictionary<string, EtcdService> services)
    {
        foreach (
            WantedEtcdMember member in wanted
                .Where(w => live.At(w.PeerUrl) is { Learner: true } or { Started: false })
                .Concat(wanted.Where(w => live.At(w.PeerUrl) is null))
        )
        {
            services.TryGetValue(member.Name, out EtcdService? service);
            RegisteredMember? registered = live.At(member.PeerUrl);
            // On its old host it would find itself on the list again, and join there.
            if (service is not null && service.Host != member.Host)
            {
                return registered is null
                    ? new EtcdStep(EtcdStepKind.Place, member.Name, "", $"from {service.Host} to {member.Host}")
                    : new EtcdStep(
                        EtcdStepKind.Remove,
                        member.Name,
                        registered.Id,
                        $"it must join on {member.Host} instead of {service.Host}"
                    );
            }
            if (registered is null && Stopped(wanted, live, services) is { } start)
                return start;
            if (registered is null)
                return live.Voters.FirstOrDefault(static v => !v.Healthy) is not { } silent
                    ? new EtcdStep(live.Voters.Count() % 2 == 0 ? EtcdStepKind.AddVoter : EtcdStepKind.Add, member.Name)
                    : throw DeployException.PreconditionMissing(
                        $"{member.Name} cannot join etcd, because {NameOf(silent, wanted)} does not respond. etcd does not add members "
                            + "while a voting member is down.",
                        $"Bring {NameOf(silent, wanted)} back. If it is permanently lost, remove it from the manifest and run 'deploy "
                            + "--remove-members', or map its host to another node with 'setup --map'."
                    );
            if (!registered.Started || !registered.Healthy)
                return new EtcdStep(EtcdStepKind.Start, member.Name, registered.Id);
            return new EtcdStep(EtcdStepKind.Promote, member.Name, registered.Id);
        }
        return null;
    }

    /// <summary>Starts a voter whose service was removed or scaled to zero, because etcd adds no member while a voter is down.</summary>
    private static EtcdStep? Stopped(IReadOnlyList<WantedEtcdMember> wanted, EtcdCluster live, Dictionary<string, EtcdService> services) =>
        wanted
            .Where(w => live.At(w.PeerUrl) is { Learner: false, Healthy: false })
            .Where(w => services.GetValueOrDefault(w.Name) is null or { IsScaledDown: true })
            .Select(w => new EtcdStep(EtcdStepKind.Start, w.Name, live.At(w.PeerUrl)!.Id))
            .FirstOrDefault();

    // Nothing of etcd 3.5.16 rewrites the entry, so the member leaves and joins anew. With an even number of others it joins with its vote;
    // otherwise it would be promoted again, to the same end. One that does not answer would be missed meanwhile.
    private static EtcdStep? Demoted(IReadOnlyList<WantedEtcdMember> wanted, EtcdCluster live)
    {
        if (live.Voters.Count() % 2 == 0 || live.Members.Any(static m => m.Learner || !m.Healthy))
            return null;
        return wanted.FirstOrDefault(w => live.At(w.PeerUrl) is { StoredAsLearner: true }) is { } member
            ? AfterLeadership(live.At(member.PeerUrl)!, member.Name, DemotedReason, wanted, live)
            : null;
    }

    private static EtcdStep? Moved(IReadOnlyList<WantedEtcdMember> wanted, EtcdCluster live, Dictionary<string, EtcdService> services)
    {
        foreach (WantedEtcdMember member in wanted)
        {
            if (
                live.At(member.PeerUrl) is { } registered
                && services.TryGetValue(member.Name, out EtcdService? service)
                && service.Host != member.Host
            )
                return AfterLeadership(registered, member.Name, $"it moves from {service.Host} to {member.Host}", wanted, live);
        }
        return null;
    }

    // Last: until then the members that leave vote for those that come.
    private static EtcdStep? Unwanted(IReadOnlyList<WantedEtcdMember> wanted, EtcdCluster live)
    {
        RegisteredMember? member = live
            .Members.Where(m => wanted.All(w => w.PeerUrl != m.PeerUrl))
            .OrderBy(static m => m.Leader)
            .FirstOrDefault();
        return member is null ? null : AfterLeadership(member, NameOf(member, wanted), "", wanted, live) with { Leaves = true };
    }

    private static EtcdStep? Readdressed(IReadOnlyList<WantedEtcdMember> wanted, EtcdCluster live, EtcdStepKind kind) =>
        wanted
            .Where(w =>
                live.At(w.PeerUrl) is { Started: true } member
                && member.HostUrl != w.HostUrl
                && (w.HostUrl is null) == (kind == EtcdStepKind.RemoveHostUrl)
            )
            .Select(w => new EtcdStep(kind, w.Name, live.At(w.PeerUrl)!.Id))
            .FirstOrDefault();

    private static EtcdStep AfterLeadership(
        RegisteredMember leaving,
        string name,
        string reason,
        IReadOnlyList<WantedEtcdMember> wanted,
        EtcdCluster live
    )
    {
        Guarded(live, leaving);
        if (!leaving.Leader)
            return new EtcdStep(EtcdStepKind.Remove, name, leaving.Id, reason);
        RegisteredMember? next = live
            .Voters.Where(v => v != leaving && v.Healthy)
            .OrderBy(v => wanted.Any(w => w.PeerUrl == v.PeerUrl) ? 0 : 1)
            .FirstOrDefault();
        return next is null
            ? throw DeployException.PreconditionMissing(
                $"Cannot remove {name}, because it is the last healthy etcd member.",
                "Add the new etcd members first, then remove this member."
            )
            : new EtcdStep(EtcdStepKind.MoveLeader, NameOf(next, wanted), next.Id, $"the current leader {name} is being removed");
    }

    private static RegisteredMember Guarded(EtcdCluster live, RegisteredMember leaving) =>
        leaving.Learner || live.KeepsQuorumWithout(leaving)
            ? leaving
            : throw DeployException.PreconditionMissing(
                $"Removing {leaving.Name} would leave etcd with no quorum: only {live.Voters.Count(v => v != leaving && v.Healthy)} of "
                    + $"{live.Voters.Count(v => v != leaving)} other voting members respond (not responding: "
                    + $"{string.Join(", ", live.Voters.Where(static v => !v.Healthy).Select(static v => v.Name))}). Nothing was changed.",
                "Bring back or replace those members first."
            );

    private static EtcdCluster After(EtcdStep step, IReadOnlyList<WantedEtcdMember> wanted, EtcdCluster live) =>
        step.Kind switch
        {
            EtcdStepKind.FreeRoom => live with { Full = false },
            EtcdStepKind.Remove or EtcdStepKind.RemoveLost => live with { Members = [.. live.Members.Where(m => m.Id != step.Id)] },
            EtcdStepKind.Add => live with { Members = [.. live.Members, Unstarted(step, wanted, learner: true)] },
            EtcdStepKind.AddVoter => live with { Members = [.. live.Members, Unstarted(step, wanted, learner: false)] },
            EtcdStepKind.Start => Changed(live, step.Id, m => m with { Name = step.Member, Healthy = true }),
            EtcdStepKind.Promote => Changed(live, step.Id, m => m with { Learner = false, StoredAsLearner = live.ForgetsPromotions }),
            EtcdStepKind.AddHostUrl or EtcdStepKind.RemoveHostUrl => Changed(live, step.Id, m =>
                m with
                {
                    HostUrl = wanted.Single(w => w.Name == step.Member).HostUrl,
                }
            ),
            EtcdStepKind.MoveLeader => live with { Members = [.. live.Members.Select(m => m with { Leader = m.Id == step.Id })] },
            _ => live,
        };

    private static RegisteredMember Unstarted(EtcdStep step, IReadOnlyList<WantedEtcdMember> wanted, bool learner) =>
        new($"new:{step.Member}", "", wanted.Single(w => w.Name == step.Member).PeerUrl, learner, Healthy: false, Leader: false);

    private static EtcdCluster Changed(EtcdCluster live, string id, Func<RegisteredMember, RegisteredMember> change) =>
        live with
        {
            Members = [.. live.Members.Select(m => m.Id == id ? change(m) : m)],
        };

    // The first part of the address is the service's name, also of a member that never told its own.
    private static string NameOf(RegisteredMember member, IReadOnlyList<WantedEtcdMember> wanted) =>
        wanted.FirstOrDefault(w => w.PeerUrl == member.PeerUrl)?.Name
        ?? (member.Started ? member.Name : new Uri(member.PeerUrl).Host.Split('.')[0]);
}

internal enum MayLeave
{
    Nobody,

    /// <summary>Those that do not answer: they stand in the way of those that join.</summary>
    Lost,

    All,
}

/// <summary>A member of the manifest.</summary>
/// <param name="HostUrl">By which it is reached at its host, too; null where it is not.</param>
internal sealed record WantedEtcdMember(string Name, string Host, string PeerUrl, string? HostUrl = null);

/// <summary>What is known of a member's service.</summary>
/// <param name="Host">The host that it is pinned to now.</param>
/// <param name="LostData">Whether its container ends with an <see cref="EtcdExit"/>.</param>
internal sealed record EtcdService(string Host, bool LostData, bool IsScaledDown = false);
