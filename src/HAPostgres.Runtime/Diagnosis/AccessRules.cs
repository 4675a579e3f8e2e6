using HAPostgres.Objects;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The leader needs the internal objects, and must accept logins and writes.</summary>
internal sealed class AccessRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    private const string WrongPassword = "the password differs from its Swarm secret";

    private PostgresTopology Postgres => Deployed.Postgres;

    public override IEnumerable<Finding> Find()
    {
        if (During(OperationKind.Repair))
            yield return Repair(
                Problem("access-open", $"role {Postgres.Superuser}", "an interrupted repair may have left a login by certificate alone"),
                View is null ? [] : [new RepairStep.CloseAccess()]
            );
        if (View is not { IsStandby: false, Leader.Name: var name } || State.Server(name) is not { } leader)
            yield break;
        // During a rotation, the Swarm secrets change before the roles.
        bool rotates = During(OperationKind.Rotation) || State.Local?.Rotates == true;
        var changes = ObjectSteps.Of(InternalObjects.Of(Deployed), Postgres.Version, DeclaredObjects.ByKey(leader.Objects)).ToList();
        if (leader.Primary && changes.Count > 0)
            yield return Repair(
                Outage("internal-objects", name, $"the cluster's own objects are missing or were changed: {ObjectStep.Summary(changes)}"),
                new RepairStep.Objects(name, changes)
            );
        RolePassword[] wrong = [.. RolePassword.Own(Deployed).Where(r => leader.WrongPasswords.Contains(r.Role) && IsMounted(r))];
        if (wrong.Length > 0 && !rotates)
        {
            string roles = List(wrong.Select(static r => r.Role)),
                rotate = $"secrets rotate {string.Join(' ', wrong.Select(r => Manifest.Secrets.First(s => s.Target == r.Target).Key))}",
                warning = $"This reinstates the previous password of {roles}. If it was changed because it leaked, run '{rotate}' next.";
            Finding finding = Outage("internal-password", $"role {roles}", $"{WrongPassword}, so services cannot log in");
            yield return Repair(finding, new RepairStep.Passwords(name, wrong, roles) { Warning = warning }).Advise(warning);
        }

        // An import closes databases on purpose, and an unfinished deployment may not have created them yet.
        if (rotates || During(OperationKind.Import, OperationKind.Deploy))
            yield break;
        foreach (string role in leader.WrongPasswords.Intersect(Postgres.Roles.Select(static r => r.Name)))
            yield return Problem("password", $"role {role}", $"{WrongPassword}, so applications cannot log in")
                .Run(Hapg($"secrets rotate {role}"))
                .Advise("Afterward, give the new password to the applications (docs/passwords.md).");
        foreach (Finding finding in leader.Barriers.Select(Of).OfType<Finding>())
            yield return finding;
    }

    /// <summary>If the manifest names another secret, the members do not have that password yet.</summary>
    private bool IsMounted(RolePassword role) =>
        State
            .Specs.SelectMany(static s => s.TaskTemplate?.ContainerSpec?.Secrets ?? [])
            .Any(mount => Manifest.Secrets.Any(s => s.Target == role.Target && s.Name == mount.SecretName));

    private Finding? Of(AccessBarrier barrier)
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
        Finding disabled = Problem("logins-disabled", where, "logins are disabled"),
            expired = Problem("password-expired", where, "the password has expired"),
            limited = Problem("connection-limit-zero", where, "the connection limit is 0");
        return barrier.Kind switch
        {
            BarrierKind.Setting
                when barrier.Setting is { } setting && (role?.Settings ?? database?.Settings)?.Any(s => s.Name == setting) != true => BySql(
                    Problem("blocking-setting", where, $"{setting} makes {AccessBarrier.Rejected(setting)} fail"),
                    $"RESET {setting}"
                )
                .Advise("Pooled sessions keep the setting until 'restart --poolers'. If it is intended, add it to the manifest instead.")
                .As(role is null && database is null ? FindingRole.Cause : FindingRole.Independent),
            // The internal roles are compared above.
            _ when role is null && database is null => null,
            BarrierKind.Missing when role is not null => Repair(Problem("role-missing", where, "the role does not exist")),
            BarrierKind.Missing => Problem("database-missing", where, "the database does not exist")
                .Advise(
                    "Recover it from a backup (docs/restore-database.md). A deployment creates an empty database only if you type its name."
                ),
            BarrierKind.Disabled => role is null ? BySql(disabled, "ALLOW_CONNECTIONS true") : Repair(disabled),
            BarrierKind.Expired when role?.ValidUntil is null => BySql(expired, "VALID UNTIL $$infinity$$"),
            BarrierKind.Expired => Repair(expired.First("Change or remove the role's validUntil in the manifest, and build.")),
            BarrierKind.Limit when role is not null => role.ConnectionLimit == 0 ? null : Repair(limited),
            BarrierKind.Limit when (database?.ConnectionLimit ?? -1) is not 0 and var limit => BySql(limited, $"CONNECTION LIMIT {limit}"),
            _ => null,
        };

        // A deployment does not change attributes that the manifest does not declare.
        Finding BySql(Finding finding, string clause) =>
            finding.Run(new($"psql --user {Postgres.Superuser}", Sql: $"BEGIN READ WRITE; ALTER {target} {clause}; COMMIT"));
    }
}
