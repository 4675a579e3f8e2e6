namespace HAPostgres.Cluster;

/// <summary>The <c>hapg</c> program and the images of the checkout, or of a commit in its history.</summary>
internal sealed class Release
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(30);
    private static readonly Dictionary<string, Release> s_built = [];

    private readonly string _sources;
    private readonly Dictionary<int, string[]> _images = [];

    private Release(string? commit) =>
        (Commit, _sources) = (commit, commit is null ? Repository.Root : $"/var/cache/hapostgres/release-{commit}");

    /// <summary>Null for the checkout.</summary>
    public string? Commit { get; }

    public string Program => $"{_sources}/artifacts/hapg/hapg.dll";

    /// <summary>Builds the program. The checkout's is optimized and precompiled, like the one in the package.</summary>
    public static async Task<Release> Of(string? commit)
    {
        if (s_built.TryGetValue(commit ?? "", out Release? built))
            return built;
        Release release = new(commit);
        await release.Bash(
            commit is null
                ? """
                dotnet publish src/HAPostgres.Cli --use-current-runtime --self-contained false --output artifacts/hapg \
                  --disable-build-servers -p:RunAnalyzers=false -p:NuGetLockFilePath=obj/publish.lock.json
                """
                : $$"""
                [[ ! -e $0/built ]] || exit 0
                git cat-file -e {{commit}} || { echo "This clone lacks commit {{commit}}. Run 'git fetch --unshallow'."; exit 1; }
                # The version comes from the history, so an archive of the files is not enough.
                rm -rf "$0"
                git clone --quiet --no-checkout . "$0"
                git -C "$0" checkout --quiet {{commit}}
                # The release targets .NET 10, which may not be installed. A later compiler can have more warnings.
                dotnet build "$0/src/HAPostgres.Cli" --output "$0/artifacts/hapg" --disable-build-servers -p:RunAnalyzers=false \
                  -p:RollForward=Major -p:TreatWarningsAsErrors=false
                touch "$0/built"
                """
        );
        return s_built[commit ?? ""] = release;
    }

    /// <summary>Builds the images for a major version of PostgreSQL, and returns their names.</summary>
    public async Task<string[]> Images(int version)
    {
        if (_images.TryGetValue(version, out string[]? names))
            return names;
        string built = await Bash(
            $"""
            build/base-image.sh {(version == 15 ? "bookworm" : "trixie")}
            folder=$0/images
            [[ -d $folder ]] || folder=$0/templates/images # Up to 0.4
            "$folder/build.sh" --pg {version} etcd patroni pgbouncer haproxy metrics prometheus
            """
        );
        return _images[version] = [.. built.Split('\n').Select(static l => l.Split(' ')[0]).Where(static n => n.Contains("/hapostgres/"))];
    }

    private async Task<string> Bash(string script) =>
        (await Shell.Run("bash", ["-e", "-o", "pipefail", "-c", script, _sources], s_bound)).Succeeded().Output;
}
