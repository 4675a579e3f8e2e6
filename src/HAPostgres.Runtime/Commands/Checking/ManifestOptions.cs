using System.CommandLine;

namespace HAPostgres.Runtime.Commands.Checking;

/// <summary>Options of the commands that compile manifests.</summary>
internal static class ManifestOptions
{
    private static readonly Option<string[]> s_manifest = new("--manifest")
    {
        Description =
            "Manifest file. Repeat the option to check several manifests for conflicts. Default: the nearest manifest, searching "
            + "upward from the current directory, then from the executable.",
        HelpName = "file",
    };
    private static readonly Option<string> s_environment = new("--environment")
    {
        Description = "Apply the overlay of this environment. Default: the HAPostgresEnvironment environment variable.",
        HelpName = "name",
        DefaultValueFactory = static _ => DefaultEnvironment,
    };

    public static string DefaultEnvironment => Environment.GetEnvironmentVariable("HAPostgresEnvironment") ?? "";

    public static IReadOnlyList<Option> All => [s_manifest, s_environment];

    /// <param name="cluster">Of several manifests in one folder the one of this cluster is taken; null where none is known.</param>
    public static IReadOnlyList<ManifestSource> Read(ParseResult parsed, string? cluster) =>
        ManifestSource.Find(parsed.GetValue(s_manifest) ?? [], parsed.GetValue(s_environment) ?? "", cluster);
}
