using HAPostgres.Parameters;

namespace HAPostgres.Rules;

/// <summary>A warning, because Debian's packages change, and a database may already have the extension from an older image.</summary>
internal sealed class ExtensionOptionsRule : Rule
{
    public static readonly RuleDescriptor Finding = new(
        "HAPG3097",
        "The image probably has no such extension version, schema or name",
        RuleSeverity.Warning
    );

    public override RuleDescriptor Descriptor => Finding;

    /// <summary>For a value that the server may accept. Deployed PostgreSQL 16 clusters can have it, so they get only a warning.</summary>
    public static RuleDescriptor WarningOn16(RuleContext context, RuleDescriptor error) =>
        context.Topology.Postgres.Version == 16 ? Finding : error;

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        bool custom = context.Manifest.Patroni.Image is not null;
        foreach ((string parameter, string library) in custom ? context.Libraries : [])
            CheckName(context, library, $"postgres.parameters.{parameter}", meant =>
                Fixes.ReplaceLibrary(context, parameter, library, meant, "correct it")
            );
        for (int i = 0; i < postgres.Databases.Count; i++)
        {
            List<Manifests.ExtensionSettings> extensions = context.Manifest.Postgres.Databases?[i].Extensions ?? [];
            for (int j = 0; j < extensions.Count; j++)
            {
                string path = $"postgres.databases[{i}].extensions[{j}]";
                if (custom)
                    CheckName(context, extensions[j].Name!, path, meant => fix => fix.Set($"{path}.name", meant, "correct it"));
                // Every image of a major version has the same versions of PostgreSQL's own extensions.
                if (
                    extensions[j].Version is { } version
                    && (!custom || ImageInventory.Of(postgres.Version)?.HasExtension(extensions[j].Name!) == true)
                )
                    CheckVersion(context, extensions[j].Name!, version, $"{path}.version");
                if (extensions[j].Schema is { } schema)
                    CheckSchema(context, extensions[j].Name!, schema, $"{path}.schema");
            }
        }
    }

    private void CheckName(RuleContext context, string name, string path, Func<string, Fix> correct)
    {
        int version = context.Topology.Postgres.Version;
        if (ImageExtensions.Meant(name, version) is null && ImageExtensions.Similar(name, version) is { } meant)
            context.Report(
                Descriptor,
                fix =>
                    $"\"{name}\" differs from the well-known \"{meant}\" by one letter. {fix.First(correct(meant))}, or suppress this "
                    + "warning if your image has it",
                path
            );
    }

    private void CheckVersion(RuleContext context, string extension, string version, string path)
    {
        int major = context.Topology.Postgres.Version;
        if (DebianPackages.Of(major)?.VersionsOf(extension) is { Length: > 0 } versions && !versions.Contains(version))
            context.Report(
                Descriptor,
                fix =>
                    $"the image for PostgreSQL {major} does not contain version {version} of {extension}. As of this HAPostgres release, "
                    + $"the package has {string.Join(", ", versions.Where(static v => char.IsDigit(v[0])))}. Use an available version, or "
                    + $"{fix.Remove(path, "remove the version")}",
                path
            );
    }

    private void CheckSchema(RuleContext context, string extension, string schema, string path)
    {
        int major = context.Topology.Postgres.Version;
        if (DebianPackages.Of(major)?.SchemaOf(extension) is { } required && required != schema)
            context.Report(
                Descriptor,
                fix =>
                    $"the extension {extension} must be installed in the schema \"{required}\" and cannot be moved to \"{schema}\". "
                    + $"{fix.Remove(path, "Remove the schema option")}",
                path
            );
    }
}
