using System.Collections.Concurrent;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using HAPostgres.Manifests;

namespace HAPostgres.Resolving;

/// <summary>
/// Names of the product's own images. Each says what the image is made of: one that changes is rolled out, and one that does not is left
/// running. images/build.sh reads the tags from a rendered file.
/// </summary>
internal static class OwnImages
{
    /// <summary>
    /// The registry in the names of unpublished images. Swarm pulls a tag before every task start and uses the local image only if the pull
    /// fails. A pull from this loopback port fails immediately, and only root on the host itself could listen there.
    /// </summary>
    public const string NoRegistry = "127.0.0.1:1";

    /// <summary>The rendered file that contains <see cref="TagList"/>.</summary>
    public const string TagFile = Root + "tags";

    private const string Namespace = "hapostgres/";

    private const string Hub = "docker.io/";

    private const string HubNamespace = "hapostgres-";

    private const string Root = "images/";

    /// <summary>The file that Patroni's image gets the packages of a cluster's extensions from.</summary>
    private const string Packages = "patroni/packages";

    /// <summary>The file that selects the package source of Patroni's image.</summary>
    private const string Source = "patroni/source/selected";

    private static readonly ConcurrentDictionary<(string Kind, string Packages, bool Pgdg), string> s_contents = new();

    /// <summary>All images except "cli".</summary>
    public static IReadOnlyList<string> HashedKinds { get; } = ["etcd", "patroni", "pgbouncer", "haproxy", "metrics", "prometheus"];

    /// <param name="kind">"etcd", "patroni", "pgbouncer", "haproxy" or "cli".</param>
    /// <param name="packages">Debian packages that it gets for this cluster.</param>
    public static string NameOf(Manifest manifest, string kind, EquatableArray<string> packages = default)
    {
        bool pgdg = manifest.Images.PackageSource == PackageSource.Pgdg;
        // The program's image is made of the program, which no hash of scripts tells.
        string tag = manifest.Images.Tag ?? (kind == "cli" ? ProductVersion.Full : TagOf(kind, packages, pgdg));
        string major = kind == "patroni" ? $"-pg{manifest.Postgres.Version}" : "";
        return $"{PrefixOf(manifest.Images.Registry ?? NoRegistry)}{kind}:{tag}{major}";
    }

    /// <summary>The part of a name before the kind. Docker Hub has no nested repositories, so its names are joined with hyphens.</summary>
    public static string PrefixOf(string registry)
    {
        string[] parts = registry.Split('/');
        string[] path =
            parts[0] is "docker.io" or "index.docker.io" or "registry-1.docker.io" or "registry.hub.docker.com" ? [.. parts.Skip(1)]
            : parts[0] == "localhost" || parts[0].Any(static c => c is '.' or ':' || char.IsUpper(c)) ? []
            : parts;
        return path.Length == 0 ? $"{registry}/{Namespace}" : $"{Hub}{path[0]}/{string.Join("-", path.Skip(1).Append(HubNamespace))}";
    }

    /// <summary>Whether the name has a Docker Hub prefix of <see cref="PrefixOf"/>.</summary>
    public static bool IsOnHub(string image) =>
        image.StartsWith(Hub, StringComparison.Ordinal) && image.Split('/').Last().Split(':')[0].Contains(HubNamespace);

    /// <summary>The last two parts of the repository, such as "hapostgres/patroni". They are the same in every registry.</summary>
    public static string RepositoryOf(string image)
    {
        string[] parts = image.Split('@')[0].Split('/');
        string last = parts.Last().Split(':')[0];
        return IsOnHub(image) ? Namespace + last.Split('-').Last()
            : parts.Length > 1 ? $"{parts[parts.Length - 2]}/{last}"
            : last;
    }

    /// <summary>A line "KIND TAG" for each of <see cref="HashedKinds"/>.</summary>
    public static string TagList(ClusterTopology topology) => string.Concat(HashedKinds.Select(k => $"{k} {DefaultTag(topology, k)}\n"));

    /// <summary>The tag of an image other than "cli" if images.tag is not set.</summary>
    public static string DefaultTag(ClusterTopology topology, string kind) =>
        TagOf(kind, topology.Patroni.Packages, topology.Patroni.UsesPgdg);

    /// <summary>The Debian release that an image is based on.</summary>
    public static string SuiteOf(ClusterTopology topology, string kind) =>
        (kind, topology.Patroni.UsesPgdg, topology.Postgres.Version) switch
        {
            ("patroni", false, 15) => "bookworm",
            ("patroni", false, 18) => "forky",
            _ => "trixie",
        };

    /// <summary>Whether Patroni's image is based on Debian 12, which has pgBackRest 2.45.</summary>
    public static bool UsesDebian12(ClusterTopology topology) => SuiteOf(topology, "patroni") == "bookworm";

    /// <summary>The cluster's version of a file under images/.</summary>
    public static string Render(string path, string text, ClusterTopology topology) =>
        path switch
        {
            TagFile => TagList(topology),
            Root + Packages => text + ListOf(topology.Patroni.Packages),
            Root + Source => text + SourceLine(topology.Patroni.UsesPgdg),
            _ => text,
        };

    /// <summary>Whether the name is under <see cref="NoRegistry"/>, so that an engine can only use its local image.</summary>
    public static bool IsLocal(string image) => image.StartsWith(NoRegistry + "/", StringComparison.Ordinal);

    /// <summary>Whether the name is "hapostgres/…" without a registry, which an engine resolves to Docker Hub.</summary>
    public static bool IsUnqualified(string image) => image.StartsWith(Namespace, StringComparison.Ordinal);

    /// <summary>Whether the image has to be built or loaded on each host, because no registry has it.</summary>
    public static bool IsUnpublished(string image) => IsLocal(image) || IsUnqualified(image);

    /// <summary>The local name of an unqualified image. Other names are returned unchanged.</summary>
    public static string Local(string image) => IsUnqualified(image) ? $"{NoRegistry}/{image}" : image;

    /// <summary>The unqualified name of a local image. Other names are returned unchanged.</summary>
    public static string Unqualified(string image) => IsLocal(image) ? image.Substring(NoRegistry.Length + 1) : image;

    private static string TagOf(string kind, EquatableArray<string> packages, bool pgdg) =>
        s_contents.GetOrAdd((kind, ListOf(packages), pgdg), static k => ContentOf(k.Kind, k.Packages, k.Pgdg));

    private static string SourceLine(bool pgdg) => pgdg ? "pgdg\n" : "";

    private static string ListOf(EquatableArray<string> packages) => string.Concat(packages.Select(static p => $"{p}\n"));

    /// <summary>The hash of the list that sha256sum prints for the files of an image, in the order of their paths.</summary>
    private static string ContentOf(string kind, string packages, bool pgdg)
    {
        Assembly assembly = typeof(OwnImages).Assembly;
        // A build on Windows puts backslashes into the names.
        Dictionary<string, string> resources = assembly
            .GetManifestResourceNames()
            .Where(static n => n.StartsWith(Root, StringComparison.Ordinal))
            .ToDictionary(static n => n.Replace('\\', '/').Substring(Root.Length), StringComparer.Ordinal);
        string TextOf(string path) =>
            Text(assembly, resources[path]) + (path == Packages ? packages : "") + (path == Source ? SourceLine(pgdg) : "");
        string dockerfile = TextOf($"{kind}/Dockerfile");
        // An image contains only the parts of the agent that its Dockerfile names.
        string[] parts =
        [
            kind + "/",
            .. dockerfile.Contains("COPY shared/") ? ["shared/"] : Array.Empty<string>(),
            .. dockerfile
                .Split(' ')
                .Where(static w => w.StartsWith("agent/", StringComparison.Ordinal))
                .Select(static w => w.Split('*')[0]),
        ];
        IEnumerable<string> lines = resources
            .Where(t => parts.Any(part => t.Key.StartsWith(part, StringComparison.Ordinal)))
            .OrderBy(static t => t.Key, StringComparer.Ordinal)
            .Select(t => $"{Hash(TextOf(t.Key))}  {t.Key}\n");
        return Hash(string.Concat(lines)).Substring(0, 12);
    }

    private static string Text(Assembly assembly, string resource)
    {
        using var reader = new StreamReader(assembly.GetManifestResourceStream(resource)!);
        return reader.ReadToEnd().Replace("\r\n", "\n");
    }

    private static string Hash(string text)
    {
        using var sha = SHA256.Create();
        return BitConverter.ToString(sha.ComputeHash(Encoding.UTF8.GetBytes(text))).Replace("-", "").ToLowerInvariant();
    }
}
