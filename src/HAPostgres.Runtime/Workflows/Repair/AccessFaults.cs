using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Finds passwords, roles and databases that prevent logins or writes on a running leader.</summary>
internal sealed class AccessFaults(CommandContext context, Evidence evidence)
{
    private const string ReadOnly = "default_transaction_read_only";

    private PostgresTopology Postgres => evidence.Deployed.Postgres;

    public IEnumerable<Fault> Find()
    {
        if (
            evidence.View is not { IsStandby: false, ServingLeader.Name: var name }
            || evidence.Servers.FirstOrDefault(s => s.Name == name) is not { } leader
        )
            yield break;
        // During a rotation, the Swarm secrets change before the roles.
        if (evidence.Unfinished.Any(static o => o.Kind == OperationKind.Rotation) || new NewSecrets(context).Started is not null)
            yield break;

        // If the manifest names another secret, the members do not have that password yet.
        RolePassword[] own =
        [
            .. RolePassword
                .Own(evidence.Deployed)
                .Where(r =>
                    context.Topology.Secrets.Any(s =>
                        s.Target == r.Target
                        && evidence.State.Specs.Any(m => m.TaskTemplate?.ContainerSpec?.Secrets?.Any(f => f.SecretName == s.Name) == true)
                    )
                ),
        ];
        if (own.Select(static r => r.Role).Intersect(leader.WrongPasswords).ToList() is { Count: > 0 } changed)
            yield return new(
                $"role {string.Join(", ", changed)}",
                "the password differs from its Swarm secret, so the cluster's services cannot log in"
            )
            {
                Steps = [new("passwords", "roles", "restore the internal passwords", Effect.Reload, c => RestoreAsync(name, own, c))],
            };

        // An import closes databases on purpose, and an unfinished deployment may not have created them yet.
        if (evidence.Unfinished.Any(static o => o.Kind is OperationKind.Import or OperationKind.Deploy))
            yield break;
        foreach (string role in leader.WrongPasswords.Intersect(Postgres.Roles.Select(static r => r.Name)))
            yield return new(
                $"role {role}",
                "the password differs from its Swarm secret, so applications that use the secret cannot log in"
            )
            {
                Command = $"secrets rotate {role}",
                Note = "Afterward, give the new password to the applications (docs/passwords.md).",
                HasConsequences = false,
            };
        foreach (Fault fault in leader.Barriers.Select(Of).OfType<Fault>())
            yield return fault with
            {
                HasConsequences = false,
            };
    }

    private Fault? Of(AccessBarrier barrier)
    {
        RoleTopology? role = Postgres.Roles.FirstOrDefault(r => r.Name == barrier.Role);
        DatabaseTopology? database = Postgres.Databases.FirstOrDefault(d => d.Name == barrier.Database);
        (string where, string target) = (barrier.Role, barrier.Database) switch
        {
            (null, null) => ("all roles", "ROLE ALL"),
            (null, var d) => ($"database {d}", $"DATABASE \"{d}\""),
            (var r, null) => ($"role {r}", $"ROLE \"{r}\""),
            var (r, d) => ($"role {r} in database {d}", $"ROLE \"{r}\" IN DATABASE \"{d}\""),
        };
        return barrier.Kind switch
        {
            BarrierKind.Missing when database is not null => new(where, "the database does not exist")
            {
                Command = null,
                Note = "Recover it from a backup (docs/restore-database.md). A deployment would create an empty database.",
            },
            BarrierKind.Missing => new(where, "the role does not exist") { Command = role is null ? null : Fault.Deploy },
            BarrierKind.Disabled when role is not null => new(where, "logins are disabled"),
            BarrierKind.Disabled => BySql("logins are disabled", database is null ? "LOGIN" : "ALLOW_CONNECTIONS true"),
            BarrierKind.Expired when role?.ValidUntil is not null => new(where, "the password has expired")
            {
                Manual = "Change or remove the role's validUntil in the manifest, and build.",
            },
            BarrierKind.Expired => BySql("the password has expired", "VALID UNTIL $$infinity$$"),
            BarrierKind.Limit when role is not null => role.ConnectionLimit == 0 ? null : new(where, "the connection limit is 0"),
            BarrierKind.Limit when (database?.ConnectionLimit ?? -1) is not 0 and var limit => BySql(
                "the connection limit is 0",
                $"CONNECTION LIMIT {limit}"
            ),
            BarrierKind.ReadOnly when (role?.Settings ?? database?.Settings)?.Any(static s => s.Name == ReadOnly) != true => BySql(
                $"{ReadOnly} is on, so writes fail",
                $"RESET {ReadOnly}"
            ) with
            {
                Note = "Existing sessions keep the setting until they reconnect. If it is intended, add it to the manifest instead.",
            },
            _ => null,
        };

        // A deployment does not change attributes that the manifest does not declare.
        Fault BySql(string what, string clause) =>
            new(where, what) { Command = $"psql --user {Postgres.Superuser} -- -c 'BEGIN READ WRITE; ALTER {target} {clause}; COMMIT'" };
    }

    /// <summary>
    /// The superuser logs in by certificate meanwhile. So do the replicas, because the commit waits for them. If this is interrupted,
    /// the next deployment removes the line.
    /// </summary>
    private async Task RestoreAsync(string leader, RolePassword[] roles, CancellationToken cancel)
    {
        JsonObject before = await DynamicConfiguration.ReadAsync(context, cancel),
            open = before.DeepClone().AsObject();
        // An earlier release records a rotation only on the machine that started it.
        if (CertificateLogins.AreOpen(before, context.Topology))
            throw DeployException.Failed(Planner.UnfinishedRotation.Text);
        open["postgresql"]!["pg_hba"]!
            .AsArray()
            .Insert(0, $"hostssl all,replication {Postgres.Superuser},{Postgres.ReplicationUser} samenet trust clientcert=verify-ca");
        await DynamicConfiguration.ApplyAsync(context, open, cancel);
        try
        {
            await PasswordChange.RunAsync(
                context,
                new()
                {
                    Roles = roles,
                    Waits = true,
                    Leader = leader,
                },
                cancel
            );
        }
        finally
        {
            await Cleanup.TryAsync(
                context.Report,
                "the superuser can log in by certificate until the next 'deploy'",
                () => DynamicConfiguration.ApplyAsync(context, before, CancellationToken.None)
            );
        }
    }
}
