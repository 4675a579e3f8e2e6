using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Proxies;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>
/// Sends what changed of the dynamic configuration to the running cluster, and waits until every member has taken it over.
/// </summary>
internal sealed class MemberSettings(CommandContext context)
{
    /// <summary>Time for several looks: each is a one-shot service, which takes some seconds.</summary>
    private static readonly ScaledLimit s_margin = ScaledLimit.Docker(TimeSpan.FromSeconds(30));

    /// <summary>
    /// PostgreSQL applies these at the login, so the poolers' server connections would pass the previous ones to new clients.
    /// </summary>
    private static readonly string[] s_atLogin = ["postgresql.pg_hba", $"{SettingChanges.Parameters}session_preload_libraries"];

    /// <summary>Also applies the configuration to the clients of the poolers.</summary>
    public async Task DeployAsync(JsonObject dynamic, CancellationToken cancel)
    {
        if (!(await ApplyAsync(dynamic, cancel)).Intersect(s_atLogin).Any())
            return;
        // A member that has missed the change reads it in its next loop.
        await Task.Delay(context.Topology.Patroni.LoopWait.TimeSpan, context.Clock, cancel);
        await Poolers.ReconnectAsync(context, cancel);
    }

    /// <param name="dynamic">The dynamic configuration that the members shall have.</param>
    /// <returns>The paths of the changed settings.</returns>
    public async Task<IReadOnlyList<string>> ApplyAsync(JsonObject dynamic, CancellationToken cancel)
    {
        IReadOnlyList<string> changed = await DynamicConfiguration.ApplyAsync(context, dynamic, cancel);
        if (changed.Count == 0)
            return changed;
        context.Report.Detail("configuration", $"changed in the running cluster: {string.Join(", ", changed)}");
        JsonObject parameters = dynamic["postgresql"]?["parameters"] as JsonObject ?? [];
        Dictionary<string, string?> wanted = changed
            .Where(static c => c.StartsWith(SettingChanges.Parameters, StringComparison.Ordinal))
            .Select(static c => c[SettingChanges.Parameters.Length..])
            .ToDictionary(static n => n, n => parameters[n]?.ToString());
        string? unseen = null;
        // A change wakes every member; one that missed it looks in its next loop.
        bool taken = await Wait.UntilAsync(
            context.Clock,
            context.Topology.Patroni.LoopWait.TimeSpan + context.Scale.Of(s_margin),
            async () =>
            {
                // A look that fails is followed by another one; it must not end the rollout.
                if (
                    !(await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out unseen)
                    || !(await Observation.OfAsync(() => ServerSettings.ReadAsync(context, cancel), cancel)).IsSeen(
                        out ServerSettings? settings,
                        out unseen
                    )
                )
                    return false;
                return IsTaken(wanted, Serving(view), settings.Members);
            },
            cancel
        );
        if (!taken)
            context.Report.Warn(
                "configuration",
                $"{(unseen is null ? "not yet applied on every member" : $"could not confirm the change on every member ({unseen})")}. "
                    + "Run 'verify' to check again."
            );
        return changed;
    }

    /// <summary>Whether each member runs with the values, or waits for its restart and Patroni has noticed: it restarts no other.</summary>
    /// <param name="wanted">By name; null where the server's own default is wanted.</param>
    internal static bool IsTaken(
        IReadOnlyDictionary<string, string?> wanted,
        IReadOnlyCollection<MemberView> members,
        IReadOnlyDictionary<string, IReadOnlyDictionary<string, ServerSetting>> settings
    ) =>
        members.All(member =>
        {
            if (!settings.TryGetValue(member.Name, out IReadOnlyDictionary<string, ServerSetting>? all))
                return false;
            List<ServerSetting> differing =
            [
                .. wanted
                    .Where(w =>
                        w.Value is { } value
                        && all.TryGetValue(w.Key, out ServerSetting? now)
                        && !ParameterValue.Same(value, now.Type, now.Unit, now.Value)
                    )
                    .Select(w => all[w.Key]),
            ];
            // What Patroni gives by its command line never counts as pending for PostgreSQL itself.
            bool waits = differing.Count > 0 || all.Values.Any(static s => s.PendingRestart);
            return differing.All(static s => s.NeedsRestart) && member.PendingRestart == waits;
        });

    private MemberView[] Serving(ClusterView view) => [.. view.Members.Where(m => Gate.Serving(m.Name).IsOpen(context.Topology, view))];

    /// <summary>Takes back what ALTER SYSTEM set.</summary>
    public async Task ResetAlteredAsync(string member, IReadOnlyList<string> altered, CancellationToken cancel)
    {
        await AlteredSettings.ResetAsync(context, member, altered, cancel);
        context.Report.Detail("configuration", $"ALTER SYSTEM settings reset on {member}: {string.Join(", ", altered)}");
    }
}
