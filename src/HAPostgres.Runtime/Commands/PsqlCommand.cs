using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Proxies;

namespace HAPostgres.Runtime.Commands;

/// <summary>
/// Opens a session with the psql of this machine, through the proxies' published ports: any host, and always the leader or a replica.
/// </summary>
internal static class PsqlCommand
{
    private static readonly Option<string?> s_database = new("--database", "-d")
    {
        Description = "Database to connect to. Default: the monitoring database for the monitor role, otherwise postgres.",
        HelpName = "name",
    };
    private static readonly Option<string?> s_user = new("--user", "-U")
    {
        Description =
            "Role to connect as. For roles in the manifest, the password is read from .env if present. Default: the monitor role.",
        HelpName = "role",
    };
    private static readonly Option<bool> s_replica = new("--replica") { Description = "Connect to a replica instead of the leader." };
    private static readonly Argument<string[]> s_arguments = new("arguments")
    {
        Description = "Arguments to pass to psql, after --.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public static CommandDefinition Definition { get; } =
        new(
            "psql",
            "Connect the local psql to the leader or a replica through any available HAProxy instance.",
            static (context, parsed, cancel) =>
                PsqlSession.RunAsync(
                    context,
                    new(
                        parsed.GetValue(s_database),
                        parsed.GetValue(s_user),
                        parsed.GetValue(s_replica),
                        parsed.GetValue(s_arguments) ?? []
                    ),
                    cancel
                )
        )
        {
            Guard = CommandGuard.Reads with { Why = "it only opens a session" },
            OwnsTerminal = true,
            Arguments = [s_arguments],
            Options = [s_database, s_user, s_replica],
            Examples =
            [
                "psql                                 connect to the leader",
                "psql -U postgres -d odoo             connect as the superuser",
                "psql --replica -- -c 'SELECT 1'      run one statement on a replica",
            ],
        };
}
