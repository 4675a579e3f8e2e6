using HAPostgres.Artifacts;
using HAPostgres.Artifacts.Writing;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Images;
using HAPostgres.Runtime.Workflows.Repair;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Dev;

/// <summary>Runs the regular setup and deployment for a development cluster. The caller holds the <see cref="DevLock"/>.</summary>
internal sealed class DevUp(DevSession session, IReadOnlyDictionary<string, string> sqlFiles)
{
    public const string StartOver = "To start over with empty databases, run 'dev down' and then 'dev up'.";

    private static readonly GuardRequest s_request = new(
        "dev up",
        new(true, InMaintenance.Allowed, false, "a development cluster has no maintenance mode")
        {
            Operation = OperationKind.Deploy,
            Repairs = RepairScope.Infrastructure,
        },
        BreakLock: false,
        MaintenanceUnseen: false
    );

    /// <summary>The first port. Null keeps the port of an existing cluster.</summary>
    public int? Port { get; init; }

    /// <summary>Whether to skip the deployment if the manifest has not changed since the last successful one.</summary>
    public bool Reuse { get; init; }

    private DevEngine Engine => session.Engine;

    private string DeployedPath => Path.Combine(session.Directory, "deployed");

    public async Task<ClusterTopology> RunAsync(CancellationToken cancel)
    {
        ClusterTopology? existing = await InspectAsync(cancel);
        ClusterTopology topology = DevTopology.Of(session.Source, Port ?? (existing ?? session.Default).PgBouncer.Port);
        DevGateway gateway = new(Engine.Swarm.Api, topology);
        await gateway.CheckPortsAsync(cancel);
        if (!Engine.HasSwarm)
        {
            session.Report.Confirm(
                $"Docker Engine at {Engine.Swarm.Endpoint} is not in a swarm. Initialize a single-node swarm? 'dev down' removes it.",
                session.Options.Yes
            );
            await session.Report.StepAsync("swarm", "Initializing a single-node swarm", () => Engine.InitializeAsync(cancel));
        }
        using CommandContext context = session.Context(topology) with { Options = session.Options with { Yes = true } };
        try
        {
            if (Reuse && existing is not null && await IsDeployedAsync(topology, cancel))
            {
                await gateway.StartAsync(cancel);
                await GateWait.ForMembersAsync(context, Gate.Members, cancel);
                await GateWait.ForPortsAsync(context, $"{topology.Name} is running", cancel);
                return topology;
            }
            Directory.CreateDirectory(session.Directory);
            File.Delete(DeployedPath);
            ArtifactWriter.Write(session.Artifacts.FullPath, ArtifactRenderer.Render(topology, sqlFiles));
            SwarmNode node = (await Engine.Swarm.NodesAsync(cancel)).Single();
            await NodeLabels.SetAsync(Engine.Swarm, node, NodeLabels.Of(topology, DevTopology.Host), cancel);
            await AuditLog.RunAsync(context, s_request, s_request.Command, held => DeployAsync(context, gateway, held), cancel);
        }
        catch (DeployException e)
        {
            throw new DeployException(e.ExitCode, e.Message, $"{e.Remedy} {StartOver}".Trim(), e);
        }
        DevConnections connections = new(session, topology);
        connections.WritePassfile();
        new UserSecrets(session).Write(connections.Configuration());
        await File.WriteAllTextAsync(DeployedPath, Digest(topology), cancel);
        return topology;
    }

    private string Digest(ClusterTopology topology) =>
        string.Join('\n', [ProductVersion.Full, TopologyDigest.Of(topology), .. sqlFiles.Values.Select(DevTopology.ShortHash)]);

    public async Task<bool> IsDeployedAsync(ClusterTopology topology, CancellationToken cancel) =>
        File.Exists(DeployedPath)
        && await File.ReadAllTextAsync(DeployedPath, cancel) == Digest(topology)
        && (await Engine.Swarm.ServicesAsync(topology.Name, cancel)).Count == topology.PlacedByHost()[DevTopology.Host].Count();

    /// <returns>The topology of the existing cluster, or null if there is none.</returns>
    private async Task<ClusterTopology?> InspectAsync(CancellationToken cancel)
    {
        bool owned = await session.OwnsNameAsync(cancel),
            hasData = (await session.DataVolumesAsync(cancel)).Length > 0;
        SwarmObject[] objects = Engine.HasSwarm ? [.. (await Engine.ObjectsAsync(cancel)).Where(o => o.Matches(session.Default))] : [];
        if (!owned && objects.Length > 0)
            throw DeployException.PreconditionMissing(
                $"The name {session.Name} is in use: the swarm has the {objects[0].Description}, which 'dev up' did not create. Nothing "
                    + "was changed.",
                "Use another Docker Engine, or apply an overlay that renames the cluster with --environment."
            );
        ClusterTopology? existing = owned ? session.ReadTopology() : null;
        string? obstacle =
            hasData && !owned ? "has data from a swarm that no longer exists"
            : existing is null && objects.Any(static o => o.Kind == "secret") ? $"exists, but its passwords are not in {session.Directory}"
            : hasData && existing?.Postgres.Version is { } version && version != session.Source.Postgres.Version
                ? $"has data of PostgreSQL {version}, but the manifest specifies version {session.Source.Postgres.Version}"
            : null;
        return obstacle is null
            ? existing
            : throw DeployException.PreconditionMissing($"{session.Name} {obstacle}. Nothing was changed.", StartOver);
    }

    private static async Task<ExitCode> DeployAsync(CommandContext context, DevGateway gateway, CancellationToken cancel)
    {
        IReadOnlyDictionary<string, SwarmNode> hosts = await ClusterSetup.HostsAsync(context, ask: false, cancel);
        await ImageSupply.RunAsync(context, hosts, cancel);
        await (await ClusterSetup.InspectAsync(context, hosts, [], cancel)).ApplyAsync(context, cancel);
        await gateway.StartAsync(cancel);
        using DeployWorkflow workflow = new(context, new());
        await new WorkflowRunner(context).RunAsync(workflow, cancel);
        return ExitCode.Success;
    }
}
