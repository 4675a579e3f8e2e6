using HAPostgres.Hba;
using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class RoleAccessRule : Rule
{
    /// <summary>No release before this day had <c>validUntil</c>. A fixed day keeps the result independent of the clock.</summary>
    private const string FirstDay = "2026-12-01";

    public override RuleDescriptor Descriptor { get; } = new("HAPG3095", "A role cannot log in or connect", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        HbaLine[] lines =
        [
            .. HbaLines.Of(context.Manifest).Select(static l => l.Line).Where(static l => l.Type is "host" or "hostssl" && !l.IsLoopback),
        ];
        HashSet<string>? connecting = Connecting(context);
        bool rejects = lines.Any(static l => l.Method == "reject" && l.Roles.Any(static r => r.Is("all")));
        for (int i = 0; i < postgres.Roles.Count; i++)
        {
            if (
                !postgres.Roles[i].IsGroup
                && !context.Topology.OwnRoles.Contains(postgres.Roles[i].Name)
                && !RoleGraph.IsReserved(postgres.Roles[i].Name)
                && Fault(context, postgres.Roles[i], $"postgres.roles[{i}]", lines, rejects, connecting) is var (option, fault)
            )
                context.Report(
                    Descriptor,
                    fix => $"role \"{postgres.Roles[i].Name}\" {fault(fix)}",
                    $"postgres.roles[{i}].{option}",
                    option == "name" ? "postgres.databases" : "postgres.hba"
                );
        }
        CheckDatabases(context, connecting);
        CheckSlots(context);
        CheckGroupLines(context);
    }

    /// <summary>Logical replication connects to the slot's database, and REPLICATION does not imply CONNECT.</summary>
    private void CheckSlots(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        string[] consumers = [.. postgres.Roles.Where(static r => r is { Replication: true, IsGroup: false }).Select(static r => r.Name)];
        HashSet<string> closed = [.. postgres.Databases.Where(static d => d.SqlFiles.Count == 0).Select(static d => d.Name)];
        closed.ExceptWith(context.Roles.WithGroups(consumers).SelectMany(context.Roles.DatabasesOf));
        for (int i = 0; i < context.Topology.Patroni.Slots.Count && consumers.Length > 0; i++)
        {
            if (context.Topology.Patroni.Slots[i] is { Database: { } database } slot && closed.Contains(database))
                context.Report(
                    Descriptor,
                    fix =>
                        $"no role with replication can connect to \"{database}\" to read the slot \"{slot.Name}\". {Grant(fix, database)}",
                    $"patroni.slots[{i}].database"
                );
        }

        string Grant(Advice fix, string database) =>
            context.States("postgres.databases")
                ? $"Add a replication role, such as \"{fix.Add($"postgres.databases[{IndexOf(database)}].grants", consumers[0])}\", to the "
                    + "grants of that database"
                : "Set postgres.databases to "
                    + fix.SetJson(
                        "postgres.databases",
                        $"[{ManifestEdit.ObjectOf(("name", database), ("grants", new[] { consumers[0] }))}]"
                    );

        int IndexOf(string database) => postgres.Databases.TakeWhile(d => d.Name != database).Count();
    }

    private void CheckGroupLines(RuleContext context)
    {
        foreach ((string path, HbaLine line) in HbaLines.Of(context.Manifest))
        {
            if (line.Roles.Select(r => context.Roles.Find(r.Text)).FirstOrDefault(static r => r is { IsGroup: true }) is { } group)
                context.Report(
                    Descriptor,
                    fix =>
                        $"the line lists \"{group.Name}\", which has \"login\": false and never logs in. Use "
                        + $"{fix.Set(path, WithMembers(line, group.Name), $"+{group.Name}")} to match its members",
                    path
                );
        }
    }

    private static string WithMembers(HbaLine line, string group) =>
        line.With(roles: string.Join(",", line.Roles.Select(r => r.Text == group ? $"+{group}" : r.ToString())));

    /// <returns>The roles that can use some database; null if the manifest does not determine them.</returns>
    private static HashSet<string>? Connecting(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        string[] direct = [.. postgres.Databases.SelectMany(static d => d.Grants.Select(static g => g.Role).Append(d.Owner))];
        // SQL files can grant CONNECT, and databases that a role creates are open to every role. Other rules report undeclared roles.
        if (
            direct.Length == 0
            || direct.Any(r => context.Roles.Find(r) is null)
            || postgres.Databases.Any(static d => d.SqlFiles.Count > 0)
            || postgres.Roles.Any(static r => r.CreateDatabase)
        )
            return null;
        // Monitoring and administration work in the database "postgres".
        IEnumerable<RoleTopology> administrators = postgres.Roles.Where(r =>
            r.CreateRole
            || r.Replication
            || r.MemberOf.Any(g => context.Roles.Find(g) is null && g is not ("pg_read_all_data" or "pg_write_all_data" or "pg_maintain"))
        );
        return context.Roles.WithMembers(direct.Concat(administrators.Select(static r => r.Name)));
    }

    private static (string Option, Func<Advice, string> Text)? Fault(
        RuleContext context,
        RoleTopology role,
        string path,
        HbaLine[] lines,
        bool rejects,
        HashSet<string>? connecting
    )
    {
        if (role.HasPassword && role.ValidUntil is { } day && string.CompareOrdinal(day, FirstDay) < 0)
            return ("validUntil", fix =>
                $"cannot log in: its password expired on {day}. Set a later date, or "
                + $"{fix.Remove($"{path}.validUntil", "remove validUntil")}. To disable a role, use the login option"
            );
        if ((role.DisablePassword || rejects) && !CanAuthenticate(context.Roles, role, lines))
            return role.DisablePassword
                ? ("disablePassword", fix =>
                    "cannot log in: it has no password, and postgres.hba specifies no other authentication method for its databases. "
                    + fix.OneOf(Admit(context, role, "cert"), Fixes.RemoveAt($"{path}.disablePassword", "remove disablePassword"))
                )
                : ("login", fix =>
                    "cannot log in: a line of postgres.hba rejects all roles before any line accepts this role. "
                    + fix.First(Admit(context, role, "scram-sha-256"))
                );
        return connecting?.Contains(role.Name) == false
            ? ("name", _ =>
                "cannot connect to any declared database: only the owner and the roles in \"grants\" have the CONNECT privilege. Add "
                + "it to the grants of a database, or make it a member of a role that has access"
            )
            : null;
    }

    private static Fix Admit(RuleContext context, RoleTopology role, string method)
    {
        string line = $"hostssl all {role.Name} samenet {method}";
        return Fixes.InsertLine(context, line, null, $"add \"{line}\" at the start of postgres.hba");
    }

    /// <summary>PostgreSQL uses the first line that matches. After the manifest's lines, every role may log in with its password.</summary>
    private static bool CanAuthenticate(RoleGraph roles, RoleTopology role, HbaLine[] lines)
    {
        HashSet<string> groups = roles.WithGroups(role.Name),
            databases = [.. groups.SelectMany(roles.DatabasesOf)],
            open = [.. databases];
        foreach (HbaLine line in lines)
        {
            bool named = line.Roles.Any(r =>
                r.Text == role.Name
                || IsPattern(r)
                || (r.Text.StartsWith("+", StringComparison.Ordinal) && groups.Contains(r.Text.Substring(1)))
            );
            if (!named && !line.Roles.Any(static r => r.Is("all")))
                continue;
            bool everywhere = line.Databases.Any(static d => d.Is("all"));
            // A line that rejects a role with a password by name is deliberate.
            bool accepts = role.HasPassword
                ? line.Method != "reject" || named
                : line.Method is not ("reject" or "scram-sha-256" or "md5" or "password");
            if (accepts && (everywhere || databases.Count == 0 || line.Databases.Any(d => open.Contains(d.Text) || IsPattern(d))))
                return true;
            if (accepts || !line.TakesEveryClient)
                continue;
            open.ExceptWith(line.Databases.Select(static d => d.Text));
            if (everywhere || (databases.Count > 0 && open.Count == 0))
                return false;
        }
        return role.HasPassword;
    }

    /// <summary>A word that may match any name.</summary>
    private static bool IsPattern(HbaToken word) =>
        word.Text is ['/' or '@', ..] || word.Is("sameuser") || word.Is("samerole") || word.Is("replication");

    private static string Open(Advice fix, PostgresTopology postgres, DatabaseTopology database)
    {
        int login = postgres.Roles.TakeWhile(static r => r.IsGroup).Count();
        return login == postgres.Roles.Count
            ? "Declare such a role"
            : $"Add \"{fix.Add($"postgres.roles[{login}].memberOf", database.Owner)}\" to the memberOf of "
                + $"\"{postgres.Roles[login].Name}\" or of another role that can log in";
    }

    private void CheckDatabases(RuleContext context, HashSet<string>? connecting)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        HashSet<string> usable = context.Roles.WithGroups(postgres.Roles.Where(static r => !r.IsGroup).Select(static r => r.Name));
        HashSet<string?> templates = [.. postgres.Databases.Select(static d => d.Template)];
        for (int i = 0; i < postgres.Databases.Count; i++)
        {
            DatabaseTopology database = postgres.Databases[i];
            if (
                context.Roles.Find(database.Owner) is not null
                && !templates.Contains(database.Name)
                // HAPG3086 reports SQL files of such an owner.
                && database.SqlFiles.Count == 0
                && !database.Grants.Select(static g => g.Role).Append(database.Owner).Any(usable.Contains)
            )
                context.Report(
                    Descriptor,
                    fix =>
                        $"no role can connect to the database \"{database.Name}\": its owner \"{database.Owner}\" has \"login\": false, "
                        + "and no role that can log in is a member of it or has a grant. "
                        + Open(fix, postgres, database),
                    $"postgres.databases[{i}].owner",
                    $"postgres.databases[{i}].name"
                );
            HashSet<string> admitted = [database.Owner, .. database.Grants.Select(static g => g.Role)];
            for (int j = 0; j < database.Schemas.Count; j++)
            {
                (string schema, string owner) = database.Schemas[j];
                // A role that cannot connect anywhere is reported above.
                if (
                    connecting?.Contains(owner) == true
                    && !admitted.Contains(owner)
                    && context.Roles.Find(owner) is { IsGroup: false, MemberOf.Count: 0 }
                )
                    context.Report(
                        Descriptor,
                        fix =>
                            $"role \"{owner}\" owns the schema \"{schema}\" but cannot connect to \"{database.Name}\". "
                            + fix.Add($"postgres.databases[{i}].grants", owner, "Add it to the grants"),
                        $"postgres.databases[{i}].schemas[{j}].owner"
                    );
            }
        }
    }
}
