using System.CommandLine;
using HAPostgres.Artifacts.Stack;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Status;
using HAPostgres.Runtime.Status.Page;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands;

/// <summary>The hidden commands that <see cref="StatusCollectorService"/> and <see cref="StatusService"/> run.</summary>
internal static class StatusServiceCommand
{
    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(10);

    public static Command Collector() => Build(StatusCollectorService.Command, CollectAsync);

    public static Command Server() => Build(StatusService.Command, static (_, report, cancel) => ServeAsync(report, cancel));

    private static Command Build(string name, Func<RunOptions, Reporter, CancellationToken, Task> run)
    {
        Command command = new(name) { Hidden = true };
        command.SetAction(
            (parsed, cancel) =>
            {
                Reporter report = new(json: false);
                return FailureReport.GuardAsync(
                    name,
                    report,
                    verbose: true,
                    () => Wait.UntilCancelledAsync(() => run(GlobalOptions.Read(parsed), report, cancel), cancel),
                    cancel
                );
            }
        );
        return command;
    }

    private static async Task CollectAsync(RunOptions run, Reporter report, CancellationToken cancel)
    {
        ArtifactsDirectory mounted = new(Path.GetDirectoryName(StatusCollectorService.Topology)!);
        ClusterTopology topology = TopologyJson.Read(await File.ReadAllTextAsync(StatusCollectorService.Topology, cancel), known: null);
        var secrets = SecretsDirectory.Find(null, topology.Name, mounted.FullPath, Environment.GetEnvironmentVariable);
        using SwarmClient swarm = await SwarmClient.ConnectAsync(null, cancel, run.ScaleFor(topology));
        using CommandContext context = new(topology, mounted, secrets, swarm, report, run);
        // Without what it logs in with it would show nothing but gaps.
        _ = context.Observer;
        StatusFeed feed = new(context, inSwarm: true);
        await Wait.FirstAsync(
            cancel,
            end => new PageFiles(StatusCollectorService.Directory, context.Clock).PublishAsync(new LivePage(feed), end),
            feed.WhileShownAsync,
            end => DeploymentMetrics.KeepAsync(context, StatusCollectorService.Metrics, end),
            BeatAsync
        );
    }

    private static async Task BeatAsync(CancellationToken cancel)
    {
        while (true)
        {
            await File.WriteAllTextAsync(StatusCollectorService.Heartbeat, "\n", cancel);
            await Task.Delay(s_heartbeat, cancel);
        }
    }

    private static async Task ServeAsync(Reporter report, CancellationToken cancel)
    {
        using StatusServer server = new(new PageFiles(StatusCollectorService.Directory, TimeProvider.System), report, StatusService.Port);
        await Wait.FirstAsync(cancel, server.RunAsync, static end => SocketRelay.RunAsync(StatusService.Socket, StatusService.Port, end));
    }
}
