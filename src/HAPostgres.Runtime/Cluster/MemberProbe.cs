using System.Text.Json;
using HAPostgres.Runtime.Agent;

namespace HAPostgres.Runtime.Cluster;

/// <summary>
/// Asks every member that the swarm has how it is, from inside the cluster's network: what this machine cannot reach says nothing
/// about the cluster.
/// </summary>
internal static class MemberProbe
{
    /// <summary>Patroni's view of the cluster, of the first member that has one.</summary>
    public static async Task<Observation<ClusterView>> LookAsync(CommandContext context, CancellationToken cancel) =>
        (await AskAsync(context, cancel)).IsSeen(out MemberAnswers? answers, out string? reason)
            ? answers.Cluster
            : Observation.NotSeen<ClusterView>(reason);

    public static Task<Observation<MemberAnswers>> AskAsync(CommandContext context, CancellationToken cancel) =>
        Observation.OfAsync(
            async () =>
            {
                ClusterTopology topology = context.Topology;
                IReadOnlyList<DeployedMember> members =
                [
                    .. MemberServices
                        .Of(topology, await context.Swarm.ServicesAsync(topology.Name, cancel))
                        .Where(static m => m.Kind == MemberKind.Patroni),
                ];
                HashSet<string> ready = [.. (await context.Swarm.NodesAsync(cancel)).Where(static n => n.Ready).Select(static n => n.Id)];
                Dictionary<string, string> ended = [];
                foreach (DeployedMember member in members)
                {
                    if (MemberTasks.NoneServes(await context.Swarm.TasksAsync(member.Service.ID!, cancel), ready) is { } why)
                        ended[member.Name] = why;
                }
                List<string> asked = [.. members.Select(static m => m.Name).Where(m => !ended.ContainsKey(m))];
                AgentResult<Response> result =
                    asked.Count == 0
                        ? new(new(new([], []), new([], [])))
                        : await new InternalJob(context).RunAsync(new Request(asked), cancel, r => r.Views.Values.Count == asked.Count);
                return Read([.. members.Select(static m => m.Name)], ended, result);
            },
            cancel
        );

    /// <param name="members">All that the swarm has.</param>
    /// <param name="ended">Those of which the swarm says that no container serves, and why.</param>
    internal static MemberAnswers Read(
        IReadOnlyList<string> members,
        IReadOnlyDictionary<string, string> ended,
        AgentResult<Response> result
    )
    {
        Dictionary<string, Observation<MemberLife>> lives = members.ToDictionary(
            static m => m,
            m =>
                ended.TryGetValue(m, out string? why) ? Observation.Seen(new MemberLife(false, why))
                : result.Succeeded ? result.Value.States.Of(m)
                : Observation.NotSeen<MemberLife>($"the probe job failed: {result.Error}")
        );
        Readings<JsonElement> views = result.Succeeded ? result.Value.Views : new([], []);
        if (members.FirstOrDefault(views.Values.ContainsKey) is { } first)
            return new(Observation.Seen(ClusterView.Parse(views.Values[first].GetRawText())), lives);
        IEnumerable<string> reasons =
            views.Errors.Count > 0
                ? members.Where(views.Errors.ContainsKey).Select(m => $"{m}: {views.Errors[m]}")
                : lives.Select(static l => $"{l.Key}: {(l.Value.IsSeen(out MemberLife? life, out string? reason) ? life.Detail : reason)}");
        return new(Observation.NotSeen<ClusterView>(string.Join("; ", reasons.DefaultIfEmpty("the swarm has no Patroni members"))), lives);
    }

    [AgentJob("member-probe", "patroni.api.probe", Reads = true)]
    internal sealed record Request(IReadOnlyList<string> Members) : IAgentRequest<Response>;

    internal sealed record Response(Readings<MemberLife> States, Readings<JsonElement> Views);
}

/// <param name="Cluster">Read from etcd by a member.</param>
/// <param name="Members">How each member that the swarm has is, by name.</param>
internal sealed record MemberAnswers(Observation<ClusterView> Cluster, IReadOnlyDictionary<string, Observation<MemberLife>> Members);

/// <param name="Leads">Whether its PostgreSQL runs and takes writes.</param>
/// <param name="Detail">Role and state, or why nothing runs.</param>
internal sealed record MemberLife(bool Leads, string Detail)
{
    public bool Paused { get; init; }
}
