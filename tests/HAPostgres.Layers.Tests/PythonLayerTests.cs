using System.Reflection;
using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres.Layers;

/// <summary>The structure of hapg_agent, which contains all Python code of the images.</summary>
public partial class PythonLayerTests
{
    private const string Package = "agent/hapg_agent/";

    /// <summary>The parts of the package, from the bottom up. The parts of one layer must not import each other.</summary>
    private static readonly string[][] s_layers =
    [
        ["__init__", "common"],
        ["election", "member", "pooler", "repository"],
        ["patches", "cluster", "contract", "credentials", "declared", "network", "storage"],
        ["backup", "etcd", "host", "notification", "postgres", "restore"],
        ["copying", "pgbouncer"],
        ["database", "importer", "patroni"],
        ["upgrade"],
        ["reader"],
    ];

    private static readonly string s_images = typeof(PythonLayerTests)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(static a => a.Key == "Images")
        .Value!;

    /// <summary>The text of each Python file, by its path below the images' folder.</summary>
    private static readonly Dictionary<string, string> s_files = Directory
        .GetFiles(s_images, "*.py", SearchOption.AllDirectories)
        .ToDictionary(static file => Path.GetRelativePath(s_images, file).Replace('\\', '/'), File.ReadAllText);

    [Fact]
    public void Every_file_is_in_a_layer_of_the_package()
    {
        Assert.All(s_files.Keys, static file => Assert.StartsWith(Package, file, StringComparison.Ordinal));
        Assert.Equal(s_layers.SelectMany(static layer => layer).Order(), s_files.Keys.Select(PartOf).Distinct().Order());
    }

    [Fact]
    public void A_part_imports_only_from_lower_layers() =>
        Assert.Empty(
            from file in s_files.Keys
            from imported in ImportsOf(file)
            where PartOf(imported) != PartOf(file) && LayerOf(imported) >= LayerOf(file)
            select $"{file} imports {imported}"
        );

    [Theory]
    [InlineData("patroni")]
    [InlineData("pgbouncer")]
    public void An_image_contains_every_module_that_its_modules_import(string image)
    {
        string[] prefixes =
        [
            .. Copied().Matches(File.ReadAllText(Path.Combine(s_images, image, "Dockerfile"))).Select(static m => m.Value),
        ];
        string[] files = [.. s_files.Keys.Where(file => prefixes.Any(prefix => file.StartsWith(prefix, StringComparison.Ordinal)))];

        Assert.NotEmpty(files);
        Assert.Empty(files.SelectMany(ImportsOf).Except(files));
    }

    [Theory]
    [InlineData(@"\['pgbackrest'|\('pgbackrest'|/etc/pgbackrest/pgbackrest\.conf", "common/pgbackrest.py")]
    [InlineData(@"psycopg2\.connect\((?!.*PhysicalReplicationConnection)", "common/session.py")]
    [InlineData(@"ssl\.(SSLContext|create_default_context)\(", "common/tls.py")]
    [InlineData(@"HTTPSConnection\(|urlopen|'curl'", "common/https.py")]
    [InlineData("/v3/", "common/etcd.py")]
    // The PgBouncer image has no http.client, so it cannot use common/patroni.py.
    [InlineData("restapi_password|8008", "common/patroni.py", "pooler/pool_entries.py")]
    [InlineData(@"<< 32|\[8:16\]", "common/wal.py")]
    public void Only_one_module_is_the_client_of_a_program_or_parses_its_format(string pattern, params string[] modules) =>
        Assert.Equal(
            modules.Select(static module => Package + module),
            s_files.Where(file => Regex.IsMatch(file.Value, pattern)).Select(static file => file.Key).Order(StringComparer.Ordinal)
        );

    private static string PartOf(string file) => file[Package.Length..].Split('/', '.')[0];

    private static int LayerOf(string file) => Array.FindIndex(s_layers, layer => layer.Contains(PartOf(file)));

    /// <summary>Includes the imports within functions.</summary>
    private static IEnumerable<string> ImportsOf(string file) =>
        from statement in Import().Matches(s_files[file])
        from name in statement.Groups["names"].Value.Split(',', StringSplitOptions.TrimEntries)
        let module = "agent/" + statement.Groups["module"].Value.Replace('.', '/')
        select s_files.ContainsKey($"{module}.py") ? $"{module}.py" : $"{module}/{name.Split(' ')[0]}.py";

    [GeneratedRegex(@"(?m)^ *from (?<module>hapg_agent[\w.]*) import (?<names>.+)$")]
    private static partial Regex Import();

    [GeneratedRegex(@"agent/hapg_agent/[\w/.]+")]
    private static partial Regex Copied();
}
