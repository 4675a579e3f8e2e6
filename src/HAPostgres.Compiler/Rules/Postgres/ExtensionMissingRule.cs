using System.Globalization;
using HAPostgres.Names;
using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class ExtensionMissingRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3043", "An extension cannot be created", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        if (postgres.Databases.All(static d => d.Extensions.Count == 0))
            return;
        IReadOnlyList<string> known = context.Manifest.Patroni.Image is null ? ImageExtensions.Of(postgres.Version) : [];
        string? cron = postgres.FindParameter("cron.database_name")?.Value;
        var spelling = new Spelling(known);
        for (int i = 0; i < postgres.Databases.Count; i++)
        {
            EquatableArray<string> extensions = postgres.Databases[i].Extensions;
            var listed = new HashSet<string>(StringComparer.Ordinal);
            for (int j = 0; j < extensions.Count; j++)
            {
                string extension = extensions[j],
                    path = $"postgres.databases[{i}].extensions[{j}]";
                if (!listed.Add(extension))
                    context.Report(
                        Descriptor,
                        $"the extension \"{extension}\" is listed twice for the database \"{postgres.Databases[i].Name}\"; remove one",
                        path
                    );
                else if (Meant(extension, postgres.Version, known) is string right)
                    context.ReportUnusable(
                        Descriptor,
                        $"there is no extension \"{extension}\", and the bootstrap would fail: its name is \"{right}\""
                            + (
                                known.Count > 0 && !known.Contains(right)
                                    ? $", and the image {context.Topology.Patroni.Image} does not have it"
                                    : ""
                            ),
                        path
                    );
                else if (extension.StartsWith("postgresql-", StringComparison.Ordinal))
                    context.ReportUnusable(
                        Descriptor,
                        $"\"{extension}\" is the name of a package, and the bootstrap would fail: write the extension's own, which its "
                            + "CREATE EXTENSION has",
                        path
                    );
                else if (s_libraries.Contains(extension) && !known.Contains(extension))
                    context.ReportUnusable(
                        Descriptor,
                        $"{extension} is a library without an extension, and the bootstrap would fail: remove it here. An output "
                            + "plugin is named by its slot (patroni.slots), any other library by shared_preload_libraries",
                        path
                    );
                else if (extension == "pg_cron" && postgres.Databases[i].Name != (cron ?? "postgres"))
                    context.Report(
                        Descriptor,
                        $"pg_cron can be created only in the database of cron.database_name, which is \"{cron ?? "postgres"}\", and "
                            + $"the bootstrap would fail. Write cron.database_name \"{postgres.Databases[i].Name}\", or remove it "
                            + "here: jobs reach other databases with cron.schedule_in_database",
                        path,
                        "postgres.parameters.cron.database_name"
                    );
                else if (known.Count > 0 && !known.Contains(extension))
                    context.ReportUnusable(
                        Descriptor,
                        $"Debian has no extension \"{extension}\" for PostgreSQL {postgres.Version}, and the bootstrap would fail; "
                            + Remedy(extension, spelling.Nearest(extension)),
                        path
                    );
            }
        }
    }

    /// <param name="known">Empty for a custom image, where a similar name is only a warning (HAPG3097).</param>
    private static string? Meant(string extension, int version, IReadOnlyList<string> known) =>
        known.Contains(extension)
            ? null
            : ImageExtensions.Meant(extension, version) ?? (known.Count > 0 ? ImageExtensions.Similar(extension, version) : null);

    private static readonly string[] s_libraries = ["auto_explain", "decoderbufs", "pgoutput", "test_decoding", "wal2json"];

    private static string Remedy(string extension, string? meant)
    {
        string[] versions =
        [
            .. ImageInventory
                .Versions.Where(v => DebianPackages.Of(v)!.Extensions.Contains(extension))
                .Select(static v => v.ToString(CultureInfo.InvariantCulture)),
        ];
        return versions.Length > 0 ? $"write postgres.version {string.Join(" or ", versions)}, for which it has it, or remove it"
            : meant is not null ? $"did you mean \"{meant}\"?"
            : "build an image that has it and name that in patroni.image, or remove it";
    }
}
