using HAPostgres.Parameters;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Postgres;

/// <summary>An extension or a locale in a database of the server, of the manifest or not.</summary>
/// <param name="Kind">"extension" or "locale".</param>
internal sealed record PackageUse(string Database, string Kind, string Name)
{
    /// <exception cref="DeployException">Not every database could be asked.</exception>
    public static async Task<IReadOnlyList<PackageUse>> ReadAsync(CommandContext context, CancellationToken cancel) =>
        (await InternalJob.AsSuperuser(context).RunAsync(new Request(context.Topology.StandbyOf is not null), cancel)).Value;

    /// <summary>Whether the product's own image for this cluster lacks it.</summary>
    public bool IsMissingIn(ClusterTopology topology)
    {
        int version = topology.Postgres.Version;
        DebianPackages packages = DebianPackages.Of(version)!;
        // Every locale that is not built in comes with one package, also those that no manifest may name.
        (bool own, string? package) =
            Kind == "locale"
                ? (LibcLocale.IsBuiltIn(Name), packages.OfLocale("en_US.UTF-8"))
                : (ImageInventory.Of(version)!.HasExtension(Name), packages.OfExtension(Name));
        return !own && !topology.Patroni.Packages.Contains(package);
    }

    [AgentJob("package-use", "postgres.contents.packages", Reads = true)]
    internal sealed record Request(bool Standby) : IAgentRequest<PackageUse[]>;
}
