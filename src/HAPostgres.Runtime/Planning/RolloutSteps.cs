using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>
/// From what runs to what shall run, one step at a time and never two of a kind down together. Pure: <c>plan</c> shows all steps that are
/// left, and <c>deploy</c> takes the first, looks again, and asks anew, so it does not matter where an earlier run ended. The proxies know
/// every member that may lead: they learn of one before it joins, and forget one after it has left.
/// </summary>
internal static class RolloutSteps
{
    /// <returns>All steps that are left, in order, as if each one succeeds.</returns>
    public static IReadOnlyList<RolloutStep> Of(ClusterTopology topology, DesiredState desired, RolloutState state)
    {
        List<RolloutStep> steps = [];
        // Each step settles one thing, so this ends; the bound is against a mistake here.
        for (int guard = 0; guard < 10_000 && Next(topology, desired, state) is { } step; guard++)
        {
            steps.Add(step);
            state = state.After(topology, step);
        }
        return steps;
    }

    /// <returns>Null where nothing is left to do.</returns>
    public static RolloutStep? Next(ClusterTopology topology, DesiredState desired, RolloutState state) =>
        BeforeMembersJoin(topology, state)
        ?? OfEtcd(state, static s => s is { Leaves: false, Kind: not EtcdStepKind.AddHostUrl })
        ?? (state.Missing.Count > 0 ? Create(topology, state, state.Missing[0]) : null)
        ?? UpdateOfEtcd(topology, state)
        ?? (state is { PoolersFirst: true, Members.Leader: not null } ? Update(topology, state, ServiceKind.Pooler) : null)
        ?? (
            state.HasMembers && OfMembers(topology, desired, state) is { } ofMembers
                ? ofMembers with
                {
                    Phase = RolloutPhase.Members,
                }
                : null
        )
        ?? Leaving(state, MemberKind.Patroni)
        // pgBackRest talks to its own version only: with another image archiving stands still until the repository has it too.
        ?? Update(topology, state, ServiceKind.Backup)
        ?? Update(topology, state, ServiceKind.Proxy)
        ?? Update(topology, state, ServiceKind.Pooler)
        ?? Update(topology, state, ServiceKind.Metrics)
        ?? Update(topology, state, ServiceKind.Prometheus)
        ?? Update(topology, state, ServiceKind.Grafana)
        ?? Update(topology, state, ServiceKind.Status)
        ?? (state.Extra.Values.Contains(MemberKind.Etcd) ? OfEtcd(state, static s => s.Leaves) : null)
        ?? Leaving(state, MemberKind.Etcd)
        ?? Removed(state)
        ?? AfterServices(desired, state);

    /// <param name="steps">Those that the state leads to.</param>
    /// <param name="member">Null for all of them.</param>
    /// <returns>What its restart costs clients at most. One whose role was not seen may lead.</returns>
    public static Effect EffectOfRestart(RolloutState state, IReadOnlyList<RolloutStep> steps, string? member) =>
        state.Members is null
            ? Effect.RestartOfLeader
            : steps.Where(s => member is null || s.Subject == member).Select(static s => s.Effect).Append(Effect.RestartOfReplica).Max();

    private static RolloutStep? BeforeMembersJoin(ClusterTopology topology, RolloutState state)
    {
        if (!state.HasMembers || !state.Missing.Any(m => topology.Patroni.Members.Any(p => p.Name == m)))
            return null;
        return state.Members?.Leader is { } leader && state.Extra.ContainsKey(leader.Name)
            ? new RolloutStep(RolloutStepKind.HandOver, leader.Name, "not in the manifest", Effect.Switchover)
            : Update(topology, state, ServiceKind.Proxy);
    }

    private static RolloutStep? OfEtcd(RolloutState state, Func<EtcdStep, bool> condition) =>
        state.EtcdSteps.FirstOrDefault(condition) is { } step
            ? new RolloutStep(RolloutStepKind.Etcd, step.Member, "", Effect.Nothing) { OfEtcd = step }
            : null;

    // Those that are down first: it costs no quorum, and their update may be what brings them back.
    private static RolloutStep? UpdateOfEtcd(ClusterTopology topology, RolloutState state) =>
        DueOf(topology, state, ServiceKind.Etcd)
            .OrderBy(d => state.Etcd.FirstOrDefault(e => e.Name == d.Key)?.Healthy ?? false)
            .ThenBy(d => state.Etcd.FirstOrDefault(e => e.Name == d.Key)?.Leader ?? false)
            .ThenBy(static d => d.Key, StringComparer.Ordinal)
            .Select(static d => Updated(d, Effect.Restart))
            .FirstOrDefault();

    private static RolloutStep? OfMembers(ClusterTopology topology, DesiredState desired, RolloutState state)
    {
        List<KeyValuePair<string, DueService>> due = [.. DueOf(topology, state, ServiceKind.Patroni)];
        // What shows the members may itself be broken, and mended by this deployment. But proxies never forget a member that leads.
        if (
            (state.Members?.Leader is not { } leader || (state.PortsFailed && !state.Extra.ContainsKey(leader.Name)))
            && Update(topology, state, ServiceKind.Proxy) is { } proxies
        )
            return proxies;
        bool hasOldTasks = due.Any(static d => d.Value.Restarts) || state.Extra.Values.Contains(MemberKind.Patroni);
        JsonObject wanted = hasOldTasks ? WithoutChangeToQuorum(desired.Dynamic, state.Dynamic) : desired.Dynamic;
        // Where nobody leads all are updated at the same time. One whose role was not seen may lead.
        if (state.Members?.Leader is null)
            return (state.Members is null ? null : Configure(wanted, state))
                ?? due.Select(d => Updated(d, state.Members is null ? Effect.RestartOfLeader : Effect.RestartOfReplica)).FirstOrDefault();
        if (state.Altered.Keys.Order(StringComparer.Ordinal).FirstOrDefault() is { } altered)
            return new RolloutStep(RolloutStepKind.ResetAltered, altered, string.Join(", ", state.Altered[altered]), Effect.Reload)
            {
                MayRequire = PossibleRestart(state, state.Altered[altered]),
            };
        // A member gets the certificate that a line of pg_hba asks for with its new task.
        bool tightens = state.Dynamic is not null && MemberAccess.Tightens(wanted, state.Dynamic);
        return Configure(tightens ? MemberAccess.Without(wanted) : wanted, state)
            ?? due.Where(static d => !d.Value.Restarts).Select(static d => Updated(d, Effect.Nothing)).FirstOrDefault()
            ?? Restart(state, due.ToDictionary())
            ?? (tightens ? Configure(wanted, state) : null);
    }

    // A member may still run an earlier image. Patroni 3.0 reads "quorum" as "off", and unpatched Patroni 4 changes the mode unsafely.
    private static JsonObject WithoutChangeToQuorum(JsonObject wanted, JsonObject? current)
    {
        const string Mode = "synchronous_mode";
        if ($"{wanted[Mode]}" != "quorum" || $"{current?[Mode]}" == "quorum")
            return wanted;
        JsonObject interim = wanted.DeepClone().AsObject();
        interim[Mode] = true;
        return interim;
    }

    private static RolloutStep? Configure(JsonObject wanted, RolloutState state)
    {
        if (state.Dynamic is null || DynamicConfiguration.Difference(wanted, state.Dynamic) is not { Count: > 0 } patch)
            return null;
        string[] names = [.. DynamicConfiguration.Leaves(patch).Select(SettingChanges.NameOf)];
        return new(RolloutStepKind.Configure, "settings", string.Join(", ", names), Effect.Reload)
        {
            Dynamic = wanted,
            MayRequire = PossibleRestart(state, names),
        };
    }

    // Only the running server knows whether the parameter of an extension, such as cron.timezone, requires a restart.
    private static Effect PossibleRestart(RolloutState state, IEnumerable<string> settings) =>
        !settings.Any(static s => s.Contains('.', StringComparison.Ordinal) && !s.Contains(' ', StringComparison.Ordinal)) ? Effect.Nothing
        : state.Members?.Members.Count > 1 ? Effect.Switchover
        : Effect.RestartOfLeader;

    // A new member starts with the configuration files that it copied from the leader.
    private static RolloutStep Create(ClusterTopology topology, RolloutState state, string service) =>
        new(RolloutStepKind.Create, service, "", Effect.Nothing)
        {
            MayRequire =
                state.Members?.Leader is not null && topology.Patroni.Members.Any(m => m.Name == service)
                    ? Effect.RestartOfReplica
                    : Effect.Nothing,
        };

    private static RolloutStep? Restart(RolloutState state, Dictionary<string, DueService> due)
    {
        ClusterView view = state.Members!;
        bool leaderWaits = view.Leader!.PendingRestart;
        // Where some of these settings grow and others shrink, a standby keeps the greater value until its primary has let go of it: what
        // still waits after the first round is what shrinks.
        MemberStep? next = MemberOrder.Next(view, due.Keys.Concat(Waiting(0)).ToHashSet(), state.LeaderFirst && leaderWaits)
            ?? MemberOrder.Next(view, Waiting(1).ToHashSet(), leaderWaits);
        if (next is null)
            return null;
        if (next.Action == MemberAction.HandOver)
            return new RolloutStep(RolloutStepKind.HandOver, next.Member, "it restarts next as a replica", Effect.Switchover);
        bool inPlace = next.Action == MemberAction.RestartInPlace;
        // A leader whose container is replaced loses its role to a replica that still has the greater values.
        if (due.GetValueOrDefault(next.Member) is { } service && !(inPlace && view.Members.Count > 1))
            return Updated(new(next.Member, service), inPlace ? Effect.RestartOfLeader : Effect.RestartOfReplica);
        return new RolloutStep(
            RolloutStepKind.RestartPostgres,
            next.Member,
            inPlace && view.Members.Count > 1
                ? "the leader must apply lowered limits before its replicas"
                : "changed settings require a restart",
            inPlace ? Effect.RestartOfLeader : Effect.RestartOfReplica
        );

        IEnumerable<string> Waiting(int restarts) =>
            view
                .Members.Where(m =>
                    m.PendingRestart
                    && state.Restarts.GetValueOrDefault(m.Name) == restarts
                    && (m.IsLeader || !state.Extra.ContainsKey(m.Name))
                )
                .Select(static m => m.Name);
    }

    // The leader last, so that it hands over once.
    private static RolloutStep? Leaving(RolloutState state, MemberKind kind) =>
        state
            .Extra.Where(e => e.Value == kind)
            .Select(static e => e.Key)
            .OrderBy(m => state.Members?.Leader?.Name == m)
            .ThenBy(static m => m, StringComparer.Ordinal)
            .Select(m => new RolloutStep(
                RolloutStepKind.Leave,
                m,
                "not in the manifest",
                kind == MemberKind.Etcd ? Effect.Nothing
                    : state.Members?.Leader?.Name == m ? Effect.Switchover
                    : Effect.RestartOfReplica
            ))
            .FirstOrDefault();

    private static RolloutStep? Removed(RolloutState state) =>
        state.Extra.Keys.Order(StringComparer.Ordinal).FirstOrDefault() is { } extra
            ? new RolloutStep(RolloutStepKind.Remove, extra, "not in the manifest", Effect.Nothing)
            : null;

    /// <summary>What needs a cluster that serves.</summary>
    private static RolloutStep? AfterServices(DesiredState desired, RolloutState state) =>
        (
            OfEtcd(state, static s => s.Kind == EtcdStepKind.AddHostUrl)
            // While nobody led, nobody could take it over.
            ?? Configure(desired.Dynamic, state)
            ?? (
                state.Objects.Length > 0
                    ? new RolloutStep(RolloutStepKind.Objects, DeclaredObjects.Name, state.Objects, state.EffectOfObjects)
                    : null
            )
        )
            is { } step
            ? step with
            {
                Phase = RolloutPhase.Serving,
            }
            : null;

    private static RolloutStep? Update(ClusterTopology topology, RolloutState state, ServiceKind kind) =>
        DueOf(topology, state, kind).Select(static d => Updated(d, Effect.Restart)).FirstOrDefault();

    private static RolloutStep Updated(KeyValuePair<string, DueService> due, Effect effect) =>
        new(RolloutStepKind.Update, due.Key, due.Value.Reason, due.Value.Restarts ? effect : Effect.Nothing);

    public static IEnumerable<KeyValuePair<string, DueService>> DueOf(ClusterTopology topology, RolloutState state, ServiceKind kind) =>
        state.Due.Where(d => ServiceKinds.Of(topology, d.Value.Wanted.Name!) == kind);
}
