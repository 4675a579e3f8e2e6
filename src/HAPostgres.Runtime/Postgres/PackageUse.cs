using System.Text.Json;
using HAPostgres.Parameters;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Postgres;

/// <summary>An extension or a locale in a database of the server, of the manifest or not.</summary>
/// <param name="Kind">"extension" or "locale".</param>
internal sealed record PackageUse(string Database, string Kind, string Name)
{
    /// <exception cref="DeployException">Not every database could be asked.</exception>
    public static async Task<IReadOnlyList<PackageUse>> ReadAsync(CommandContext context, CancellationToken cancel)
    {
        SwarmJobResult result = await InternalJob.AsSuperuserAsync(
            context,
            "package-use",
            "package-use.sh",
            new Dictionary<string, string> { ["HAPG_SESSION"] = context.Topology.StandbyOf is null ? "read-write" : "any" },
            [],
            cancel
        );
        return result.Succeeded ? Read(result.Lines) : throw DeployException.Failed(result.Error, "Run 'status' to check the members.");
    }

    public static IReadOnlyList<PackageUse> Read(IEnumerable<string> lines) =>
        [.. lines.Select(static l => JsonSerializer.Deserialize<string[]>(l)!).Select(static f => new PackageUse(f[0], f[1], f[2]))];

    /// <summary>Whether the product's own image for this cluster lacks it.</summary>
    public bool IsMissingIn(ClusterTopology topology)
    {
        int version = topology.Postgres.Version;
        DebianPackages packages = DebianPackages.ForImage(version);
        // Every locale that is not built in comes with one package, also those that no manifest may name.
        (bool own, string? package) =
            Kind == "locale"
                ? (LibcLocale.IsBuiltIn(Name), packages.OfLocale("en_US.UTF-8"))
                : (ImageInventory.Of(DebianPackages.CatalogVersion(version))!.HasExtension(Name), packages.OfExtension(Name));
        return !own && !topology.Patroni.Packages.Contains(package);
    }
}
