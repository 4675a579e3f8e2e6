using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Rollout;

/// <summary>
/// Drops roles and databases that an earlier deployment declared and the manifest has no more. What people made by hand is in no earlier
/// manifest, and stays.
/// </summary>
internal sealed class ObjectRemoval
{
    private readonly CommandContext _context;
    private readonly string[] _roles;
    private readonly string[] _databases;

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

    /// <summary>Looks for those that the server still has, and asks for the name of each.</summary>
    /// <param name="typed">Names that were given on the command line.</param>
    /// <returns>Null where there is none.</returns>
    /// <exception cref="DeployException">A name was not typed, or the cluster has them from another one.</exception>
    public static async Task<ObjectRemoval?> ConfirmAsync(CommandContext context, IReadOnlyList<string> typed, CancellationToken cancel)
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
            throw new DeployException(
                ExitCode.Failed,
                $"{context.Topology.Name} is a standby cluster and replicates its roles and databases from {other.Cluster}. Nothing was "
                    + "changed.",
                $"Run 'deploy --drop' for {other.Cluster} instead."
            );
        string[][] found = await removal.RunAsync(drop: false, cancel);
        if (found.Length == 0)
            return Nothing(context);
        // A role and its database often have one name.
        foreach (IGrouping<string, string[]> named in found.GroupBy(static f => f[1]))
            context.Report.ConfirmTyped(
                $"This will drop {string.Join(" and ", named.Select(Describe))}, which the manifest no longer declares. To drop nothing, "
                    + "omit --drop.",
                named.Key,
                typed.FirstOrDefault(t => t.Trim() == named.Key)
            );
        return removal;
    }

    /// <exception cref="DeployException">One is in use; then none is dropped.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        string[][] left = await RunAsync(drop: true, cancel);
        if (left.Length > 0)
            throw new DeployException(
                ExitCode.Failed,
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

    private static string Describe(string[] found) =>
        found is [var kind, var name, { Length: > 0 } size] ? $"the {kind} {name} ({size})" : $"the {found[0]} {found[1]}";

    /// <returns>What is there afterwards: kind, name, and the size of a database.</returns>
    private async Task<string[][]> RunAsync(bool drop, CancellationToken cancel)
    {
        SwarmJobResult result = await InternalJob.AsSuperuserAsync(
            _context,
            "drop",
            "drop-objects.sh",
            new Dictionary<string, string>
            {
                ["HAPG_ROLES"] = string.Join(' ', _roles),
                ["HAPG_DATABASES"] = string.Join(' ', _databases),
                ["HAPG_DROP"] = drop ? "1" : "0",
            },
            [],
            cancel
        );
        return result.Succeeded
            ? [.. result.Lines.Select(static l => l.Split('|', 3))]
            : throw new DeployException(
                ExitCode.Failed,
                drop
                    ? $"The stack is deployed, but some roles or databases could not be dropped: {result.Error}"
                    : $"Could not determine which roles and databases to drop: {result.Error}",
                drop
                    ? LockTimeout.Remedy(result.Error)
                        ?? "Stop the applications that use them, and wait for the poolers to close idle connections "
                            + "(pgbouncer.serverIdleTimeout). If a role owns objects in other databases, use REASSIGN OWNED and "
                            + "DROP OWNED. Then run 'deploy --drop' again."
                    : "Run 'status' to check the members."
            );
    }
}
