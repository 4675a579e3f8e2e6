using HAPostgres.Manifests;
using HAPostgres.Objects;
using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class IneffectiveRoleOptionRule : Rule
{
    public static readonly RuleDescriptor Finding = new("HAPG3094", "An option of a role or database has no effect", RuleSeverity.Warning);

    public override RuleDescriptor Descriptor => Finding;

    public override void Check(RuleContext context)
    {
        List<RoleSettings> roles = context.Manifest.Postgres.Roles ?? [];
        HashSet<string> impersonated = Impersonated(context),
            assumed = [.. roles.Select(static r => r.Settings.TryGetValue("role", out string? name) ? name : "")];
        for (int i = 0; i < roles.Count; i++)
        {
            foreach (
                (string option, Func<Advice, string> fault) in Faults(context, roles[i], $"postgres.roles[{i}]", impersonated, assumed)
            )
                context.Report(Descriptor, fix => $"role \"{roles[i].Name}\": {fault(fix)}", $"postgres.roles[{i}].{option}");
        }
        EquatableArray<DatabaseTopology> databases = context.Topology.Postgres.Databases;
        for (int i = 0; i < databases.Count; i++)
            CheckGrants(context, databases[i], $"postgres.databases[{i}]");
    }

    private static IEnumerable<(string Option, Func<Advice, string> Fault)> Faults(
        RuleContext context,
        RoleSettings role,
        string path,
        HashSet<string> impersonated,
        HashSet<string> assumed
    )
    {
        string? poolOption =
            role.PoolMode is not null ? "poolMode"
            : role.PoolSize is not null ? "poolSize"
            : null;
        if (!role.Login)
        {
            string? option =
                role.Settings.Count > 0 && !impersonated.Contains(role.Name!) ? "settings"
                : role.ValidUntil is not null ? "validUntil"
                : role.ConnectionLimit is not null ? "connectionLimit"
                : role.Replication ? "replication"
                : role.CreateDatabase && !assumed.Contains(role.Name!) ? "createDatabase"
                : role.CreateRole && !assumed.Contains(role.Name!) ? "createRole"
                : poolOption;
            if (option is not null)
                yield return (option, _ =>
                    $"the role has \"login\": false, and its members do not inherit {option}. Set the option on each member"
                    + (
                        option is "settings" or "createDatabase" or "createRole"
                            ? ", or suppress this warning if an application uses it after SET ROLE"
                            : ""
                    )
                );
            yield break;
        }
        if (poolOption is not null && (role.DisablePassword || role.Replication))
            yield return (poolOption, fix =>
                $"{poolOption} has no effect, because PgBouncer rejects a role with "
                + $"{(role.Replication ? "replication" : "disablePassword")}. "
                + fix.Remove($"{path}.{poolOption}", $"Remove {poolOption}")
            );
        else if (role.PoolSize < context.Topology.PgBouncer.MinPoolSize)
            yield return ("poolSize", fix =>
                $"poolSize is {role.PoolSize}, so its pools never reach pgbouncer.minPoolSize "
                + $"{context.Topology.PgBouncer.MinPoolSize}. "
                + fix.OneOf(
                    f => $"raise poolSize to {f.Set($"{path}.poolSize", context.Topology.PgBouncer.MinPoolSize)}",
                    f => $"lower minPoolSize to {f.Set("pgbouncer.minPoolSize", role.PoolSize)}"
                )
            );
        if (role is { DisablePassword: true, ValidUntil: not null })
            yield return ("validUntil", fix =>
                "validUntil applies only to a password, but the role has disablePassword. "
                + fix.Remove($"{path}.validUntil", "Remove validUntil")
            );
        PostgresTopology postgres = context.Topology.Postgres;
        if (role.Replication && postgres.Setting("wal_level") != "logical" && !HasPhysicalAccess(context))
            yield return ("replication", fix =>
                "logical replication needs wal_level \"logical\", and no line of postgres.hba allows physical replication. "
                + fix.OneOf(
                    f => $"set postgres.parameters.wal_level to {f.SetParameter("wal_level", "logical")}",
                    Fixes.RemoveAt($"{path}.replication", "remove replication")
                )
            );
    }

    private static bool HasPhysicalAccess(RuleContext context) =>
        Resolving.HbaLines.Of(context.Manifest).Any(static l => l.Line.Databases.Any(static d => d.Is("replication")));

    /// <summary>PostgREST applies the settings of the role that it switches to. Its conventional names identify it.</summary>
    private static HashSet<string> Impersonated(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        bool configured = postgres
            .Roles.SelectMany(static r => r.Settings)
            .Concat(postgres.Databases.SelectMany(static d => d.Settings))
            .Any(static s => ModuleCatalog.Prefix(s.Name) == "pgrst");
        return context.Roles.WithGroups(
            postgres
                .Roles.Where(r => configured || r.MemberOf.Append(r.Name).Any(static name => s_postgrest.Any(name.Contains)))
                .Select(static r => r.Name)
        );
    }

    private static readonly string[] s_postgrest = ["authenticat", "anon", "postgrest", "pgrst", "service_role", "web_user"];

    private void CheckGrants(RuleContext context, DatabaseTopology database, string path)
    {
        HashSet<(string, string)> readers =
        [
            .. database.Grants.Where(static g => g.Privileges.Contains("SELECT")).Select(static g => (g.Role, g.Schema)),
        ];
        var contents = new DatabaseContents(context.Topology.Postgres, database);
        for (int i = 0; i < database.Grants.Count; i++)
        {
            GrantTopology grant = database.Grants[i];
            if (contents.IsRedundant(grant))
                context.Report(
                    Descriptor,
                    fix =>
                        $"role \"{grant.Role}\" owns {database.Name} and its schema \"{grant.Schema}\", so deploy ignores this grant. A "
                        + $"grant cannot restrict an owner. {fix.Remove($"{path}.grants[{i}]", "Remove it")}, or give the database "
                        + "another owner",
                    $"{path}.grants[{i}].role",
                    $"{path}.owner"
                );
            else if (
                grant.Privileges.FirstOrDefault(static p => p is "UPDATE" or "DELETE") is { } privilege
                && !readers.Contains((grant.Role, grant.Schema))
                && context.Roles.Find(grant.Role) is { IsGroup: false, MemberOf.Count: 0 }
            )
                context.Report(
                    Descriptor,
                    fix =>
                        $"role \"{grant.Role}\" gets {privilege} without SELECT, so every {privilege} whose WHERE clause reads a column "
                        + $"fails. Add \"{fix.Add($"{path}.grants[{i}].privileges", "read")}\" to privileges",
                    $"{path}.grants[{i}].privileges"
                );
        }
    }
}
