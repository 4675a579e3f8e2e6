using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;

namespace HAPostgres.Runtime.Commands;

/// <summary>Patroni's maintenance mode, in which there is no failover and no restart.</summary>
internal static class PauseCommand
{
    public static CommandDefinition Definition { get; } =
        new(
            "pause",
            "Begin Patroni's maintenance mode: no failover and no restart until 'resume'.",
            static (context, _, cancel) => SetAsync(context, paused: true, cancel)
        )
        {
            Guard = new(true, InMaintenance.Allowed, true, "a member that a rollout restarts would stay down in maintenance mode"),
            Examples = ["pause --yes                          before work on etcd or on the network"],
        };

    public static async Task<ExitCode> SetAsync(CommandContext context, bool paused, CancellationToken cancel)
    {
        if ((await ClusterObserver.SeeAsync(context, cancel)).Paused == paused)
        {
            context.Report.Good(
                "maintenance",
                paused ? "the cluster is in maintenance mode already" : "the cluster is not in maintenance mode"
            );
            context.Report.Json(new { Paused = paused });
            return ExitCode.Success;
        }
        if (paused)
            context.Report.Confirm(
                "Begin maintenance mode? Until 'resume', no failover happens: a leader that fails stays failed.",
                context.Options.Yes
            );
        (await PatroniApi.AskAnyAsync(context, "PATCH", "/config", paused ? """{"pause":true}""" : """{"pause":null}""", cancel)).Succeeded(
            paused ? "Maintenance mode" : "The end of maintenance mode"
        );
        if (
            !await Wait.UntilAsync(
                context.Clock,
                context.Options.Timeout,
                async () => (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _) && view.Paused == paused,
                cancel
            )
        )
            throw new DeployException(
                ExitCode.TimedOut,
                $"The members did not confirm it within {context.Options.Timeout.TotalSeconds:0} s.",
                "'status' shows which of them answer."
            );
        await WaitForEachAsync(context, paused, cancel);
        context.Report.Good(
            "maintenance",
            paused ? "begun: Patroni leaves the cluster alone until 'resume'" : "ended: Patroni manages the cluster again"
        );
        context.Report.Json(new { Paused = paused });
        return ExitCode.Success;
    }

    /// <summary>A member goes by the setting from its next loop on, and would undo what a person does until then.</summary>
    private static async Task WaitForEachAsync(CommandContext context, bool paused, CancellationToken cancel)
    {
        List<string> left = [.. context.Topology.Patroni.Members.Select(static m => m.Name)];
        await Wait.UntilAsync(
            context.Clock,
            context.Topology.Patroni.Ttl.TimeSpan,
            async () =>
            {
                var asked = await Observation.OfAsync(() => PatroniApi.AskEachAsync(context, "GET", "/patroni", "", left, cancel), cancel);
                // Those that do not answer are not waited for: maintenance mode is for clusters in trouble, too.
                if (!asked.IsSeen(out IReadOnlyList<PatroniAnswer>? answers, out _))
                    return true;
                string[] confirmed =
                [
                    .. answers.Where(a => a.Status is 200 or 503 && SaysPaused(a) == paused).Select(static a => a.Member),
                ];
                left.RemoveAll(confirmed.Contains);
                return confirmed.Length == answers.Count;
            },
            cancel
        );
        if (left.Count > 0)
            context.Report.Warn("maintenance", $"not confirmed by {string.Join(", ", left)}: a member goes by it once it reads it in etcd");

        static bool SaysPaused(PatroniAnswer answer) => (bool?)JsonNode.Parse(answer.Text)!["pause"] == true;
    }
}
