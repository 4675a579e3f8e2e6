using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Patroni;

/// <summary>Enables or disables Patroni's maintenance mode.</summary>
internal sealed class MaintenanceSwitch(CommandContext context)
{
    /// <returns>Whether the cluster was already in the requested mode.</returns>
    public async Task<bool> SetAsync(bool paused, CancellationToken cancel)
    {
        bool isSet = (await ClusterObserver.SeeAsync(context, cancel)).Paused == paused;
        if (!isSet)
            await ChangeAsync(paused, cancel);
        await WaitForEachAsync(paused, cancel);
        return isSet;
    }

    private async Task ChangeAsync(bool paused, CancellationToken cancel)
    {
        if (paused)
            context.Report.Confirm("Enable maintenance mode? There is no automatic failover until you run 'resume'.", context.Options.Yes);
        context.Report.Step(paused ? "Enabling maintenance mode" : "Disabling maintenance mode");
        (await PatroniApi.AskAnyAsync(context, "PATCH", "/config", paused ? """{"pause":true}""" : """{"pause":null}""", cancel)).Succeeded(
            paused ? "The request to enable maintenance mode" : "The request to disable maintenance mode"
        );
        async Task<bool> IsSetAsync() =>
            (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _) && view.Paused == paused;
        if (!await Wait.UntilAsync(context.Clock, context.Options.Timeout, IsSetAsync, cancel))
            throw new DeployException(
                ExitCode.TimedOut,
                $"The members did not confirm the change of maintenance mode within {context.Options.Timeout.TotalSeconds:0} s.",
                "Run 'status' to see which members respond."
            );
    }

    /// <summary>A member goes by the setting from its next loop on, and would undo what a person does until then.</summary>
    private async Task WaitForEachAsync(bool paused, CancellationToken cancel)
    {
        Dictionary<string, string> left = context.Topology.Patroni.Members.ToDictionary(static m => m.Name, static _ => "no response");
        await Wait.UntilAsync(
            context.Clock,
            context.Topology.Patroni.Ttl.TimeSpan,
            async () =>
            {
                Observation<IReadOnlyList<PatroniAnswer>> asked = await Observation.OfAsync(
                    () => PatroniApi.AskEachAsync(context, "GET", "/patroni", "", [.. left.Keys], cancel),
                    cancel
                );
                // Those that do not answer are not waited for: maintenance mode is for clusters in trouble, too.
                if (!asked.IsSeen(out IReadOnlyList<PatroniAnswer>? answers, out string? reason))
                {
                    left = left.ToDictionary(static m => m.Key, _ => reason);
                    return true;
                }
                foreach (PatroniAnswer answer in answers)
                {
                    if (answer.Status is not (200 or 503))
                        left[answer.Member] = $"Patroni responded with status {answer.Status}";
                    else if (((bool?)JsonNode.Parse(answer.Text)!["pause"] == true) != paused)
                        left[answer.Member] = "it has not read the change from etcd yet";
                    else
                        left.Remove(answer.Member);
                }
                return !answers.Any(a => left.ContainsKey(a.Member));
            },
            cancel
        );
        foreach ((string member, string why) in left)
            context.Report.Warn("maintenance", $"not confirmed by {member}: {why}");
    }
}
