using System.CommandLine;
using System.CommandLine.Parsing;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Cli;

/// <summary>Options that every command takes.</summary>
internal static class GlobalOptions
{
    private static readonly Option<string?> s_host = new("--host")
    {
        Description =
            "Docker endpoint of a Swarm manager: ssh://user@host, unix:///path or tcp://address:port. Default: DOCKER_HOST, "
            + "then the Docker context, then the default socket.",
        HelpName = "address",
        Recursive = true,
    };
    private static readonly Option<string?> s_artifacts = new("--artifacts")
    {
        Description =
            "Directory of the rendered files. Default: the current directory, or the only cluster in the nearest artifacts/ "
            + "directory. A deployment project searches for artifacts/<cluster> upward from the current directory, then from its "
            + "executable.",
        HelpName = "directory",
        Recursive = true,
    };
    private static readonly Option<string?> s_secrets = new("--secrets")
    {
        Description =
            "Directory of passwords and certificates. Default: HAPOSTGRES_SECRETS, then hapostgres/<cluster> in XDG_CONFIG_HOME or "
            + "~/.config (Windows: %APPDATA%).",
        HelpName = "directory",
        Recursive = true,
    };
    private static readonly Option<TimeSpan?> s_timeout = new("--timeout")
    {
        Description =
            "Time limit for each wait on the cluster, such as 90s. Default: 10min. A multiple of the default also "
            + "multiplies the limits of jobs and of connections to Docker Engine.",
        HelpName = "duration",
        Recursive = true,
        CustomParser = static r => DurationText.Parse(r),
    };
    private static readonly Option<bool> s_yes = new("--yes", "-y")
    {
        Description = "Answer yes to all yes/no prompts. Destructive operations still require --confirm.",
        Recursive = true,
    };
    private static readonly Option<bool> s_json = new("--json")
    {
        Description = "Write the result to standard output as one JSON document. Progress goes to standard error.",
        Recursive = true,
    };
    private static readonly Option<bool> s_verbose = new("--verbose")
    {
        Description = "Also print per-service progress, step durations and stack traces of unexpected errors.",
        Recursive = true,
    };
    private static readonly Option<string[]> s_map = new("--map")
    {
        Description = "Map a host in the manifest to a Swarm node with a different name. Repeatable.",
        HelpName = "host=node",
        Recursive = true,
        AllowMultipleArgumentsPerToken = false,
    };

    static GlobalOptions() =>
        s_map.Validators.Add(static result =>
        {
            foreach (Token token in result.Tokens.Where(static t => t.Value.Split('=') is not [{ Length: > 0 }, { Length: > 0 }]))
                result.AddError($"--map {token.Value}: expected host=node, such as --map node1=db-server-a.");
        });

    public static IEnumerable<Option> All => [s_host, s_artifacts, s_secrets, s_timeout, s_yes, s_json, s_verbose, s_map];

    public static RunOptions Read(ParseResult parsed) =>
        new()
        {
            Host = parsed.GetValue(s_host),
            Artifacts = parsed.GetValue(s_artifacts),
            Secrets = parsed.GetValue(s_secrets),
            Timeout = ScaledLimit.Saturate(parsed.GetValue(s_timeout) ?? new ClusterOptions().Timeout),
            Yes = parsed.GetValue(s_yes),
            Confirmed =
            [
                .. parsed
                    .CommandResult.Children.OfType<OptionResult>()
                    .Where(static o => o.Option.Name == GuardOptions.ConfirmLosses.Name)
                    .SelectMany(static o => o.Tokens.Select(static t => t.Value)),
            ],
            DryRun = parsed.GetValue(GuardOptions.DryRun),
            Json = parsed.GetValue(s_json),
            Verbose = parsed.GetValue(s_verbose),
            Map = (parsed.GetValue(s_map) ?? [])
                .Select(static m => m.Split('='))
                .GroupBy(static m => m[0])
                .ToDictionary(static g => g.Key, static g => g.Last()[1]),
        };
}
