using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class SupportedVersionRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3001", "The version of PostgreSQL is not supported", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        int version = context.Topology.Postgres.Version;
        if (!ParameterCatalog.Versions.Contains(version))
            context.Report(Descriptor, $"PostgreSQL {version} is not supported; write 15, 16, 17 or 18", "postgres.version");
        else if (context.Manifest.Patroni.Image is null && ImageInventory.Of(version) is null)
            context.Report(
                Descriptor,
                $"No release of Debian has PostgreSQL {version}, so there is no image of it: name one of your own in patroni.image, "
                    + "or write 15, 17 or 18",
                "postgres.version"
            );
    }
}
