using HAPostgres.Parameters;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>What is in an image, whatever its name says: found out by a one-shot service in it.</summary>
/// <param name="Lacks">What the stack needs of it and it does not have.</param>
/// <param name="Versions">Of its programs, by their names.</param>
internal sealed record ImageContents(IReadOnlyList<string> Lacks, IReadOnlyList<ImageContents.Installed> Versions)
{
    /// <summary>Whether it has PostgreSQL without the commit module. Such an image runs, but with a weaker guarantee.</summary>
    public bool LacksCommitModule { get; init; }

    /// <summary>The kinds of services whose image a manifest can name, each with that image.</summary>
    public static IReadOnlyList<(ServiceKind Kind, string Image)> Named(ClusterTopology topology) =>
        [
            (ServiceKind.Patroni, topology.Patroni.Image),
            (ServiceKind.Etcd, topology.Etcd.Image),
            (ServiceKind.Pooler, topology.PgBouncer.Image),
            (ServiceKind.Proxy, topology.HAProxy.Image),
        ];

    /// <summary>Looks into each on one of its hosts.</summary>
    /// <exception cref="DeployException">One lacks what the stack needs.</exception>
    public static async Task CheckAsync(
        CommandContext context,
        IEnumerable<(ServiceKind Kind, string Image)> images,
        IReadOnlyDictionary<string, SwarmNode> hosts,
        CancellationToken cancel
    )
    {
        string?[] faults = await Task.WhenAll(images.Select(i => FaultAsync(i.Kind, i.Image)));
        if (faults.OfType<string>().ToArray() is { Length: > 0 } found)
            throw DeployException.PreconditionMissing(
                $"{string.Join("; ", found)}. No service was changed.",
                "Build the custom image FROM the cluster's default image, or remove the setting. The generated images/README.md lists "
                    + "the requirements."
            );

        async Task<string?> FaultAsync(ServiceKind kind, string image)
        {
            Observation<ImageContents> contents = await ReadAsync(context, kind, image, NodeFor(context.Topology, image, hosts), cancel);
            if (contents.IsSeen(out var seen, out string? why))
            {
                if (seen.LacksCommitModule && CommitModule.IsNeeded(context.Topology))
                    context.Report.Warn(
                        "images",
                        $"{image} does not contain the module {CommitModule.Library}: {CommitModule.Risk}. Rebuild the image from this "
                            + "release's Patroni image."
                    );
                return seen.Lacks.Count == 0 ? null : $"Image {image} is missing {string.Join(", ", seen.Lacks)}";
            }
            ImageCheck.CheckExecutable(image, why);
            context.Report.Warn("images", $"could not check the contents of {image}: {why}");
            return null;
        }
    }

    /// <returns>The id of one that is up and needs the image; null where there is none.</returns>
    public static string? NodeFor(ClusterTopology topology, string image, IEnumerable<KeyValuePair<string, SwarmNode>> hosts) =>
        hosts
            .Where(h => h.Value.Ready && HostNeeds.Images(topology, h.Key).Contains(image))
            .Select(static h => h.Value.Id)
            .FirstOrDefault();

    /// <param name="node">One that has the image, or may pull it.</param>
    public static async Task<Observation<ImageContents>> ReadAsync(
        CommandContext context,
        ServiceKind kind,
        string image,
        string? node,
        CancellationToken cancel
    )
    {
        if (node is null)
            return Observation.NotSeen<ImageContents>("no available host has the image");
        SwarmJob job = new()
        {
            Purpose = "image",
            Image = image,
            IsExactImage = true,
            Script = EmbeddedFile.Read("inspect-image.sh"),
            Environment = Needs(context.Topology, kind),
            NodeId = node,
            LeastLimit = context.Options.Timeout,
        };
        return await Observation.TryAsync(
            async () => AgentProtocol.Read<ImageContents>(await context.Jobs.RunAsync(job, cancel)).Observed,
            cancel
        );
    }

    /// <summary>Only that without which the cluster cannot run: an image that was made from one of an earlier release lacks more.</summary>
    internal static Dictionary<string, string> Needs(ClusterTopology topology, ServiceKind kind)
    {
        PostgresTopology postgres = topology.Postgres;
        string bin = $"/usr/lib/postgresql/{postgres.Version}/bin";
        string backups = topology.Backup is null ? "" : " pgbackrest /usr/local/bin/pgbackrest-push /usr/local/bin/backup-repository";
        string programs = kind switch
        {
            ServiceKind.Patroni => $"{bin}/postgres patroni psql curl /usr/local/bin/post-bootstrap{backups}",
            ServiceKind.Etcd => "etcd etcdctl",
            ServiceKind.Pooler => "pgbouncer",
            _ => "haproxy",
        };
        // These two lead PostgreSQL to other directories than its own.
        bool elsewhere =
            postgres.FindParameter("dynamic_library_path") is not null || postgres.FindParameter("extension_control_path") is not null;
        IEnumerable<string> libraries = (
            IdentifierList.Split(postgres.FindParameter("shared_preload_libraries")?.Value ?? "", postgres.Version) ?? []
        )
            .Where(static l => !l.Contains('/', StringComparison.Ordinal))
            .Select(PreloadedLibraries.Name);
        return new()
        {
            ["HAPG_PROGRAMS"] = $"/usr/local/bin/entrypoint /usr/local/bin/healthcheck {programs}",
            ["HAPG_BIN"] = kind == ServiceKind.Patroni ? bin : "",
            ["HAPG_EXTENSIONS"] = Words(elsewhere ? [] : postgres.Databases.SelectMany(static d => d.Extensions)),
            ["HAPG_LIBRARIES"] = Words([.. elsewhere ? [] : libraries, PoolingModule.IsNeeded(topology) ? PoolingModule.Path : null]),
            ["HAPG_LOCALES"] = Words(
                postgres.Databases.Where(static d => d.LocaleProvider != LocaleProvider.Icu).Select(static d => d.Locale)
            ),
        };

        static string Words(IEnumerable<string?> words) => string.Join(' ', words.OfType<string>().Distinct());
    }

    internal sealed record Installed(string Program, string Version);
}
