using System.Globalization;
using System.Text.RegularExpressions;
using HAPostgres.Names;

namespace HAPostgres.Rules;

internal sealed class ImageMajorRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG7046", "The image tag does not match postgres.version", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        // Of images that are named as the project's own, HAPG7031 knows what they hold.
        if (context.Manifest.Patroni.Image is not { } image || image.Contains("hapostgres/") || !s_major.IsMatch(image))
            return;
        string major = s_major.Match(image).Groups["major"].Value,
            version = context.Topology.Postgres.Version.ToString(CultureInfo.InvariantCulture);
        if (major != version)
            context.Report(
                Descriptor,
                $"the tag of image \"{image}\" indicates PostgreSQL {major}, but postgres.version is {version}. Parameters would be "
                    + "validated and derived for the wrong version, and data directories are incompatible between major versions. "
                    + "Change the image or postgres.version",
                "patroni.image",
                "postgres.version"
            );
    }

    /// <summary>A tag that is a version of PostgreSQL (Patroni's are below 10), or says "pg16" or "postgres16".</summary>
    private static readonly Regex s_major = Patterns.Create(
        @":(?<major>1[0-9])(\.[0-9]+)?([.-][a-z0-9.-]*)?(@|\z)|:[^/@]*(pg|postgres|postgresql)-?(?<major>1[0-9])(?![0-9])[^/@]*(@|\z)",
        RegexOptions.IgnoreCase
    );
}
