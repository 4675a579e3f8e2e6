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
                    "this line refuses every role in every database, and it comes before the cluster's own line, which lets all roles "
                        + "in with their passwords: no application could log in. Remove it, or let the applications in above it, as in "
                        + $"\"hostssl all {(postgres.Roles.Count > 0 ? postgres.Roles[0].Name : "app")} samenet scram-sha-256\"",
                    path
                );
            else if (line.Method is not ("scram-sha-256" or "md5" or "trust"))
                context.ReportUnusable(
                    Descriptor,
                    $"this line asks all roles for {line.Method}, and PgBouncer can authenticate by SCRAM only: no application "
                        + $"could log in through it. Name the roles that log in directly, as in \"{line.Type} all ldap_users samenet "
                        + $"{line.Method}\"",
                    path
                );
            else if (line.Options.Any(static o => o.Name == "clientcert"))
                context.ReportUnusable(
                    Descriptor,
                    "this line asks all roles for a client certificate, and sessions of the pool have none: no application "
                        + "could log in through it. Name the roles that log in directly",
                    path
                );
            return;
        }
    }

    private static bool LetsAnApplicationIn(HbaLine line, PostgresTopology postgres) =>
        line.Roles.Any(r => r.Is("all") || postgres.Roles.Any(role => role.Name == r.Text))
        && line.Databases.Any(d => d.Is("all") || d.Is("sameuser") || postgres.Databases.Any(database => database.Name == d.Text));
}
