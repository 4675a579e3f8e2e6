using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class SupportedVersionRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3001", "Unsupported PostgreSQL version", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        int version = context.Topology.Postgres.Version;
        if (!ParameterCatalog.Versions.Contains(version))
            context.Report(Descriptor, $"PostgreSQL {version} is not supported. Use 15, 16, 17 or 18", "postgres.version");
        else if (context.Manifest.Patroni.Image is null && !context.Topology.Patroni.UsesPgdg && !ImageInventory.Versions.Contains(version))
            context.Report(
                Descriptor,
                $"no Debian release packages PostgreSQL {version}. Set images.packageSource to \"pgdg\", set patroni.image to a custom "
                    + "image, or use 15, 17 or 18",
                "postgres.version"
            );
    }
}
