using HAPostgres.Objects;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Makes and alters roles, databases and what is in them, until the server has them as the manifest says.</summary>
internal static class ObjectUpdate
{
    private const string Again = "Fix the cause, then run 'deploy' again to resume.";

    /// <summary>Steps of one service: an environment variable holds 128 KiB, shared definitions take 10, and the longest step 2.</summary>
    private const int AtOnce = 50;

    /// <returns>A summary of what <see cref="RunAsync"/> would change, which is empty if nothing, and its effect.</returns>
    public static async Task<(string Summary, Effect Effect)> PendingAsync(
        CommandContext context,
        IReadOnlyList<ClusterTopology> deployed,
        CancellationToken cancel
    )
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
        IReadOnlyList<ObjectStep> steps = there.Follows ? [] : there.Steps(context.Topology, deployed);
        return (
            ObjectStep.Summary(steps),
            deployed.Count == 0 ? Effect.Nothing : ObjectChanges.EffectOf(context.Topology, steps, there.Found)
        );
    }

    private static async Task<DeclaredObjects> ReadAsync(CommandContext context, CancellationToken cancel) =>
        (await Observation.OfAsync(() => DeclaredObjects.ReadAsync(context, cancel), cancel)).Need(
            "The stack is deployed, but its roles and databases",
            Again
        );

    /// <param name="before">The state that the confirmed plan was made from.</param>
    /// <param name="typed">The names that the command line confirms.</param>
    /// <param name="deferred">Replaces <see cref="DeclaredObjects.Deferred"/> unless it is null.</param>
    public static async Task RunAsync(
        CommandContext context,
        ClusterState before,
        IReadOnlyCollection<string> typed,
        Predicate<ItemKey>? deferred,
        CancellationToken cancel
    )
    {
        (ClusterTopology topology, IReadOnlyList<ClusterTopology> deployed) = (context.Topology, before.FormerTopologies);
        DeclaredObjects there = await ReadAsync(context, cancel);
        deferred ??= there.Deferred;
        IReadOnlyList<ObjectStep> steps = (there with { Deferred = deferred }).Steps(topology, deployed);
        if (steps.Count == 0)
            return;
        // The plan may have been made while the cluster was down.
        foreach (string lost in ObjectChanges.LostDatabases(topology, before, steps).Except(ObjectChanges.LostDatabases(topology, before)))
            context.Report.ConfirmTyped(ObjectChanges.LossWarning(lost), lost, typed.FirstOrDefault(t => t.Trim() == lost));
        await RenewPasswordsAsync(context, steps, cancel);
        IReadOnlyDictionary<ItemKey, string> found = there.Found;
        ILookup<bool, ObjectStep> kinds = steps.ToLookup(static s => DatabaseFiles.IsFile(s.Key));
        foreach (ObjectStep[] some in kinds[false].Chunk(AtOnce))
        {
            (string sql, string[] secrets) = Script(topology, some);
            var changed = await Observation.OfAsync(
                () => DeclaredObjects.ChangeAsync(context, sql, secrets, OutdatedSessions.Of(some, found), cancel),
                cancel
            );
            if (!changed.IsSeen(out there!, out string? reason))
                throw DeployException.Failed(
                    $"The stack is deployed, but some roles or databases could not be updated: {reason}.",
                    LockTimeout.Remedy(reason) ?? Again
                );
        }
        foreach (ObjectStep file in kinds[true])
            await SqlFileRun.RunAsync(context, file, cancel);
        if (deployed.Count > 0 && OutdatedSessions.NeedPoolerRestart(topology, steps, found))
            await PoolerRestart.RunAsync(context, cancel);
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
    }

    /// <summary>
    /// The former password of a role that is declared again must not become valid, because its holder was meant to lose it.
    /// </summary>
    private static async Task RenewPasswordsAsync(CommandContext context, IReadOnlyList<ObjectStep> steps, CancellationToken cancel)
    {
        var roles =
            from revocation in await new Revocations(context).ReadAsync(cancel)
            join step in steps on revocation.Key equals step.Key with { What = ItemKey.Access }
            where step.Key.What == "password" || (step.Key.What == "" && !revocation.IsPending)
            join role in context.Topology.Postgres.Roles on step.Key.Name equals role.Name
            select role.PasswordTarget;
        SecretFile[] secrets = [.. context.Topology.Secrets.IntersectBy(roles, static s => s.Target)];
        if (secrets.Length == 0)
            return;
        SwarmSecrets swarm = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        SecretChange change = new(secrets.ToDictionary(static s => s.Key, s => swarm.NextName(s.Name)), Rollback: false);
        await new NewSecrets(context).ReplaceAsync(change, cancel);
        foreach (SecretFile secret in secrets)
            context.Report.Line(
                secret.Key,
                $"the role was removed earlier, so it has a new password: use the Swarm secret {change.Names[secret.Key]}, or "
                    + $"{secret.Variable} from {context.Secrets.EnvPath}"
            );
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
