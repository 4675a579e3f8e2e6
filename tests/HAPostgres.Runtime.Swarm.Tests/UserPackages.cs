namespace HAPostgres.Cluster;

/// <summary>The packages of this checkout, in the folder from which the README installs them.</summary>
internal static class UserPackages
{
    /// <summary>No package cache has this version.</summary>
    private const string Version = "99.0.0";

    /// <summary>The user runs this script after <see cref="Pack"/>.</summary>
    public const string Install = $"""
        dotnet new install ~/hapostgres-packages/HAPostgres.Templates.{Version}.nupkg
        dotnet tool install --global HAPostgres.Cli --source ~/hapostgres-packages
        """;

    /// <summary>The cache of the user who runs the tests. It has the dependencies.</summary>
    public static string Cache =>
        Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? $"{Environment.GetEnvironmentVariable("HOME")}/.nuget/packages";

    public static async Task Pack(string home) =>
        (
            await Shell.Run(
                "dotnet",
                [
                    "pack",
                    "--no-build",
                    "-c",
                    "Debug",
                    $"-p:PackageVersion={Version}",
                    "-o",
                    $"{home}/hapostgres-packages",
                    "-nodeReuse:false",
                ],
                TimeSpan.FromMinutes(15)
            )
        ).Succeeded();
}
