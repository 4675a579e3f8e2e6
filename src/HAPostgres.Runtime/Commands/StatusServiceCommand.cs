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

/// <summary>What runs in the container of <see cref="StatusService"/>; nobody types it.</summary>
internal static class StatusServiceCommand
{
    public static Command Build()
    {
        Command command = new(StatusService.Command) { Hidden = true };
        command.SetAction(
            static (parsed, cancel) =>
            {
                Reporter report = new(json: false);
                return FailureReport.GuardAsync(
                    StatusService.Command,
                    report,
                    verbose: true,
                    () => RunAsync(GlobalOptions.Read(parsed), report, cancel),
                    cancel
                );
            }
        );
        return command;
    }

    private static async Task<ExitCode> RunAsync(RunOptions run, Reporter report, CancellationToken cancel)
    {
        ArtifactsDirectory mounted = new(Path.GetDirectoryName(StatusService.Topology)!);
        ClusterTopology topology = TopologyJson.Read(await File.ReadAllTextAsync(StatusService.Topology, cancel), known: null);
        var secrets = SecretsDirectory.Find(null, topology.Name, mounted.FullPath, Environment.GetEnvironmentVariable);
        using SwarmClient swarm = await SwarmClient.ConnectAsync(null, cancel);
        using CommandContext context = new(topology, mounted, secrets, swarm, report, run);
        // Without what it logs in with it would show nothing but gaps.
        _ = context.Observer;
        StatusFeed feed = new(context, inSwarm: true);
        using StatusServer server = new(feed, report, StatusService.Port);
        return await Wait.UntilCancelledAsync(
            () =>
                Wait.FirstAsync(
                    cancel,
                    feed.WhileShownAsync,
                    server.RunAsync,
                    static end => SocketRelay.RunAsync(StatusService.Socket, StatusService.Port, end),
                    end => DeploymentMetrics.KeepAsync(context, StatusService.Metrics, end)
                ),
            cancel
        );
    }
}
