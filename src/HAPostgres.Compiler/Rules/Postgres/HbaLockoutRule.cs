using HAPostgres.Hba;
using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class HbaLockoutRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3047", "pg_hba line rejects the pooler's users", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        foreach ((string path, HbaLine line) in HbaLines.Of(context.Manifest))
        {
            if (line.Type is not ("host" or "hostssl") || !line.TakesEveryClient)
                continue;
            // Many files name who may log in, and refuse the rest.
            if (line.AsksForPassword && LetsAnApplicationIn(line, postgres))
                return;
            if (!line.Databases.Any(static d => d.Is("all")) || !line.Roles.Any(static r => r.Is("all")))
                continue;
            if (line.Method == "reject")
                context.ReportUnusable(
                    Descriptor,
                    "this line rejects every role in every database and precedes the built-in line for password authentication, so no "
                        + "application could log in. Remove it, or add a line for the applications above it, such as \"hostssl all "
                        + $"{(postgres.Roles.Count > 0 ? postgres.Roles[0].Name : "app")} samenet scram-sha-256\"",
                    path
                );
            else if (line.Method is not ("scram-sha-256" or "md5" or "trust"))
                context.ReportUnusable(
                    Descriptor,
                    $"this line requires {line.Method} for all roles, but PgBouncer can authenticate only with SCRAM. No application "
                        + $"could log in through PgBouncer. List only the roles that connect directly, as in \"{line.Type} all ldap_users "
                        + $"samenet {line.Method}\"",
                    path
                );
            else if (line.Options.Any(static o => o.Name == "clientcert"))
                context.ReportUnusable(
                    Descriptor,
                    "this line requires a client certificate for all roles, but pooled connections do not present one. No application "
                        + "could log in through PgBouncer. List only the roles that connect directly",
                    path
                );
            return;
        }
    }

    private static bool LetsAnApplicationIn(HbaLine line, PostgresTopology postgres) =>
        line.Roles.Any(r => r.Is("all") || postgres.Roles.Any(role => role.Name == r.Text))
        && line.Databases.Any(d => d.Is("all") || d.Is("sameuser") || postgres.Databases.Any(database => database.Name == d.Text));
}
