using Docker.DotNet.Models;
using HAPostgres.Objects;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>
/// Drops roles and databases that an earlier deployment declared and the manifest has no more. What people made by hand is in no earlier
/// manifest, and stays.
/// </summary>
internal sealed class ObjectRemoval
{
    private readonly CommandContext _context;
    private readonly string[] _roles;
    private readonly string[] _databases;
    private Found[] _found = [];

    private ObjectRemoval(CommandContext context, IReadOnlyList<ClusterTopology> deployed)
    {
        PostgresTopology wanted = context.Topology.Postgres;
        _context = context;
        _roles =
        [
            .. deployed
                .SelectMany(static d => d.Postgres.Roles)
                .Select(static r => r.Name)
                .Except(wanted.Roles.Select(static r => r.Name))
                .Except([.. context.Topology.OwnRoles, wanted.ReplicationUser]),
        ];
        _databases =
        [
            .. deployed
                .SelectMany(static d => d.Postgres.Databases)
                .Select(static d => d.Name)
                .Except([.. wanted.Databases.Select(static d => d.Name), "postgres", wanted.MonitorUser]),
        ];
    }

    /// <summary>A warning for each name to confirm. A role and its database often share a name.</summary>
    public IEnumerable<(string Warning, string Name)> Warnings =>
        _found
            .GroupBy(static f => f.Name)
            .Select(static named =>
                (
                    $"This will drop {string.Join(" and ", named.Select(Describe))}, which the manifest no longer declares. To drop "
                        + "nothing, omit --drop.",
                    named.Key
                )
            );

    public Step Step =>
        new("drop", "roles and databases", "drop roles and databases", Effect.DataAtRisk, RunAsync)
        {
            Reason = string.Join(", ", _found.Select(static f => $"{f.Kind} {f.Name}")),
            SpanName = "drop",
        };

    /// <returns>Null if the server has none of them.</returns>
    /// <exception cref="DeployException">The cluster is a standby.</exception>
    public static async Task<ObjectRemoval?> FindAsync(CommandContext context, CancellationToken cancel)
    {
        List<string> unseen = [];
        IList<SwarmConfig> configs = await context.Swarm.Api.Configs.ListConfigsAsync(cancel);
        // Without records: what each of the deployments had that a rollback could return to.
        ObjectRemoval removal = new(context, DeployedTopologies.Read(context.Topology, configs, [], unseen));
        foreach (string deployment in unseen)
            context.Report.Warn("could not read", $"{deployment}. Roles and databases that only that deployment declared are kept.");
        if (removal._roles.Length + removal._databases.Length == 0)
            return Nothing(context);
        if (context.Topology.StandbyOf is { } other && (await ClusterObserver.SeeAsync(context, cancel)).IsStandby)
            throw DeployException.Failed(
                $"{context.Topology.Name} is a standby cluster and replicates its roles and databases from {other.Cluster}. Nothing was "
                    + "changed.",
                $"Run 'deploy --drop' for {other.Cluster} instead."
            );
        removal._found = await removal.RunAsync(drop: false, cancel);
        return removal._found.Length == 0 ? Nothing(context) : removal;
    }

    /// <exception cref="DeployException">One is in use; then none is dropped.</exception>
    private async Task RunAsync(CancellationToken cancel)
    {
        var roles = _found.Where(static f => f.Kind == ItemKey.Role).Select(static f => DeclaredItems.AccessOf(f.Name).Key);
        await new Revocations(_context).AddAsync(roles.Select(static key => new Revocation(key, IsPending: false)), cancel);
        Found[] left = await RunAsync(drop: true, cancel);
        if (left.Length > 0)
            throw DeployException.Failed(
                $"The stack is deployed, but the server still has {string.Join(", ", left.Select(Describe))}.",
                "Another session may have recreated them. Run 'deploy --drop' again."
            );
        _context.Report.Good(
            "dropped",
            string.Join(", ", [.. _databases.Select(static d => $"database {d}"), .. _roles.Select(static r => $"role {r}")])
        );
    }

    private static ObjectRemoval? Nothing(CommandContext context)
    {
        context.Report.Line("drop", "no roles or databases to drop");
        return null;
    }

    private static string Describe(Found found) => $"the {found.Kind} {found.Name}{(found.Size is null ? "" : $" ({found.Size})")}";

    /// <returns>The objects that exist afterward.</returns>
    private async Task<Found[]> RunAsync(bool drop, CancellationToken cancel)
    {
        var result = await InternalJob.AsSuperuser(_context).RunAsync(new Request(_roles, _databases, drop), cancel);
        return result.Succeeded
            ? result.Value
            : throw DeployException.Failed(
                drop
                    ? $"The stack is deployed, but some roles or databases could not be dropped: {result.Error}"
                    : $"Could not determine which roles and databases to drop: {result.Error}",
                drop
                    ? LockTimeout.Remedy(result.Error)
                        ?? "Stop the applications that use them. If a role owns objects in other databases, use REASSIGN OWNED and "
                            + "DROP OWNED. Then run 'deploy --drop' again."
                    : "Run 'status' to check the members."
            );
    }

    [AgentJob("drop", "postgres.removal.run")]
    internal sealed record Request(string[] Roles, string[] Databases, bool Drop) : IAgentRequest<Found[]>;

    internal sealed record Found(string Kind, string Name, string? Size);
}
