using HAPostgres.Objects;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Makes and alters roles, databases and what is in them, until the server has them as the manifest says.</summary>
internal static class ObjectUpdate
{
    private const string Again = "Fix the cause, then run 'deploy' again to resume.";

    /// <summary>Steps of one service: an environment variable holds 128 KiB, shared definitions take 10, and the longest step 2.</summary>
    private const int AtOnce = 50;

    /// <returns>A summary of what <see cref="RunAsync"/> would change; empty if nothing.</returns>
    public static async Task<string> PendingAsync(CommandContext context, IReadOnlyList<ClusterTopology> deployed, CancellationToken cancel)
    {
        DeclaredObjects there = await ReadAsync(context, cancel);
        // The plan has no blocker for this if it could not read the objects.
        if (there.DeferredRemoval(context.Topology, deployed) is { } error)
            throw error;
        if (there.Follows && there.Drift(context.Topology) is { Length: > 0 } missing)
            context.Report.Warn(
                DeclaredObjects.Name,
                $"skipped, because a standby cluster replicates them from its primary cluster: {missing}"
            );
        return there.Follows ? "" : ObjectStep.Summary(there.Steps(context.Topology, deployed));
    }

    private static async Task<DeclaredObjects> ReadAsync(CommandContext context, CancellationToken cancel) =>
        (await Observation.OfAsync(() => DeclaredObjects.ReadAsync(context, cancel), cancel)).Need(
            "The stack is deployed, but its roles and databases",
            Again
        );

    /// <param name="deployed">What was deployed last.</param>
    /// <param name="deferred">Replaces <see cref="DeclaredObjects.Deferred"/> unless it is null.</param>
    public static async Task RunAsync(
        CommandContext context,
        IReadOnlyList<ClusterTopology> deployed,
        Predicate<ItemKey>? deferred,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        DeclaredObjects there = await ReadAsync(context, cancel);
        deferred ??= there.Deferred;
        IReadOnlyList<ObjectStep> steps = (there with { Deferred = deferred }).Steps(topology, deployed);
        if (steps.Count == 0)
            return;
        string? stale = deployed.Count > 0 ? PoolerRestart.Reason(topology, steps, there.Found) : null;
        ILookup<bool, ObjectStep> kinds = steps.ToLookup(static s => DatabaseFiles.IsFile(s.Key));
        foreach (ObjectStep[] some in kinds[false].Chunk(AtOnce))
        {
            (string sql, string[] secrets) = Script(topology, some);
            var changed = await Observation.OfAsync(() => DeclaredObjects.ChangeAsync(context, sql, secrets, cancel), cancel);
            if (!changed.IsSeen(out there!, out string? reason))
                throw DeployException.Failed(
                    $"The stack is deployed, but some roles or databases could not be updated: {reason}.",
                    LockTimeout.Remedy(reason) ?? Again
                );
        }
        foreach (ObjectStep file in kinds[true])
            await SqlFileRun.RunAsync(context, file, cancel);
        if (kinds[true].Any())
            there = await DeclaredObjects.ReadAsync(context, cancel);
        // Removals are checked too: PostgreSQL only warns if a REVOKE has no effect.
        if ((there with { Deferred = deferred }).Steps(topology, deployed) is { Count: > 0 } left)
            throw DeployException.Failed(
                $"The stack is deployed, but the server still differs from the manifest: {ObjectStep.Summary(left)}.",
                "These changes had no effect, or another session reverted them. Run 'deploy' again. If they remain, apply them with "
                    + "psql."
            );
        context.Report.Detail(DeclaredObjects.Name, $"applied: {ObjectStep.Summary(steps)}");
        if (stale is not null)
            context.Report.Warn("poolers", $"{stale}. Run 'restart --poolers' to replace the pooled connections.");
    }

    /// <returns>The script, and the secrets with the passwords of its roles.</returns>
    public static (string Sql, string[] Secrets) Script(ClusterTopology topology, IReadOnlyList<ObjectStep> steps)
    {
        ObjectScript script = new(isFirstStart: false);
        var roles = steps.Where(static s => s.Key is { Kind: ItemKey.Role, What: "" or "password" }).Select(static s => s.Key.Name);
        return (
            script.Begin + script.Of(steps),
            [.. RolePassword.All(topology).IntersectBy(roles, static r => r.Role).Select(static r => r.Target)]
        );
    }
}
