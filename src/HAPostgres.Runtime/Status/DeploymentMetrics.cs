using System.Text;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Status;

/// <summary>What managers know of a cluster, as Prometheus reads it. It takes no one-shot service.</summary>
internal static class DeploymentMetrics
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMinutes(1);

    /// <summary>Writes them every minute, until it is cancelled. What could not be read has no series.</summary>
    public static async Task KeepAsync(CommandContext context, string file, CancellationToken cancel)
    {
        while (true)
        {
            if (!(await Observation.OfAsync(() => ReadAsync(context, cancel), cancel)).IsSeen(out string? text, out string? reason))
                context.Report.Warn("metrics", $"could not read the deployment state: {reason}");
            File.WriteAllText($"{file}.new", text);
            File.Move($"{file}.new", file, overwrite: true);
            await Task.Delay(s_pause, context.Clock, cancel);
        }
    }

    public static async Task<string> ReadAsync(CommandContext context, CancellationToken cancel)
    {
        StringBuilder text = new();
        ClusterState basis = await new StateReader(context).StackAsync(cancel);
        if (basis.LastRecord is { } last)
        {
            long begun = new DateTimeOffset(last.Begun.Ticks, TimeSpan.Zero).ToUnixTimeSeconds();
            Gauge("deployment_start_time_seconds", "Start time of the last deployment that changed the stack.", ("", begun));
            Gauge("deployment_done", "Whether the last deployment completed successfully.", ("", last.Done ? 1 : 0));
        }
        if (basis.Deployed is { } deployed)
        {
            ILookup<bool, string> secrets = Planner
                .Services(context.Topology, deployed, basis, static _ => Effect.Nothing)
                .ToLookup(static c => c.IsSecretMount, static c => c.Name);
            Gauge(
                "drifted_services",
                "Number of services that differ from the last deployment.",
                ("{in=\"secrets\"}", secrets[true].Distinct().Count()),
                ("{in=\"settings\"}", secrets[false].Distinct().Count())
            );
        }
        IReadOnlyList<UnfinishedOperation> operations = await UnfinishedOperation.Journal(context).ReadAsync(cancel);
        Gauge(
            "operation_start_time_seconds",
            "Start time of an unfinished operation.",
            [.. operations.Select(static o => ($"{{operation=\"{o.Word}\"}}", o.Started.ToUnixTimeSeconds()))]
        );
        // Without series of the deployment an alert says that nothing is known; a lack of these alone would look like no updates.
        var images = (await SecurityUpdates.KnownAsync(context, cancel)).Need(
            "The security updates",
            "Run 'doctor --updates' to check again."
        );
        Gauge(
            "image_security_updates",
            "Number of packages in a running image that had security updates at the last run of doctor --updates.",
            [.. images.Select(static i => ($"{{image=\"{i.Image}\"}}", (long)i.Packages.Count))]
        );
        return text.ToString();

        void Gauge(string name, string help, params (string Labels, long Value)[] series)
        {
            text.Append(FormattableString.Invariant($"# HELP hapostgres_{name} {help}\n# TYPE hapostgres_{name} gauge\n"));
            foreach ((string labels, long value) in series)
                text.Append(FormattableString.Invariant($"hapostgres_{name}{labels} {value}\n"));
        }
    }
}
