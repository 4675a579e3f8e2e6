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
                        $"the extension \"{extension}\" is listed twice for the database \"{postgres.Databases[i].Name}\". Remove the "
                            + "duplicate",
                        path
                    );
                else if (Meant(extension, postgres.Version, known) is string right)
                    context.ReportUnusable(
                        Descriptor,
                        $"there is no extension \"{extension}\", so the bootstrap would fail. The correct name is \"{right}\""
                            + (
                                known.Count > 0 && !known.Contains(right)
                                    ? $", but the image {context.Topology.Patroni.Image} does not contain that extension"
                                    : ""
                            ),
                        path
                    );
                else if (extension.StartsWith("postgresql-", StringComparison.Ordinal))
                    context.ReportUnusable(
                        Descriptor,
                        $"\"{extension}\" is a package name, so the bootstrap would fail. Use the name that CREATE EXTENSION expects",
                        path
                    );
                else if (s_libraries.Contains(extension) && !known.Contains(extension))
                    context.ReportUnusable(
                        Descriptor,
                        $"{extension} is a library, not an extension, so the bootstrap would fail. Remove it from extensions. Specify an "
                            + "output plugin in patroni.slots, and any other library in shared_preload_libraries",
                        path
                    );
                else if (extension == "pg_cron" && postgres.Databases[i].Name != (cron ?? "postgres"))
                    context.Report(
                        Descriptor,
                        $"pg_cron can be created only in the database \"{cron ?? "postgres"}\" (cron.database_name), so the bootstrap "
                            + $"would fail. Set cron.database_name to \"{postgres.Databases[i].Name}\", or remove the extension from this "
                            + "database. To run jobs in other databases, use cron.schedule_in_database",
                        path,
                        "postgres.parameters.cron.database_name"
                    );
                else if (known.Count > 0 && !known.Contains(extension))
                    context.ReportUnusable(
                        Descriptor,
                        (context.Topology.Patroni.UsesPgdg ? "the HAPostgres image" : "Debian")
                            + $" has no extension \"{extension}\" for PostgreSQL {postgres.Version}, so the bootstrap would fail. "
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
        return versions.Length > 0
                ? $"Set postgres.version to {string.Join(" or ", versions)}, for which Debian packages it, or remove the extension"
            : meant is not null ? $"Did you mean \"{meant}\"?"
            : "Set patroni.image to a custom image that contains it, or remove the extension";
    }
}
