namespace HAPostgres.Rules;

internal sealed class BucketNameRule : Rule
{
    /// <summary>The first PostgreSQL whose image has pgBackRest 2.58 or later, which takes a dot where the bucket is in the path.</summary>
    private const int TakesDotsInPaths = 18;

    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9114", "A bucket's name has a dot, which pgBackRest refuses", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        int version = context.Topology.Postgres.Version;
        foreach ((S3Repository bucket, string path) in StatedBuckets.Of(context.Topology))
        {
            if (!bucket.Bucket.Contains('.') || (bucket.PathStyle && version >= TakesDotsInPaths))
                continue;
            context.Report(
                Descriptor,
                $"the service of the repository would not start: the certificate of {bucket.Endpoint} is for one label before its name, "
                    + $"and \"{bucket.Bucket}\" is several. Use a bucket without a dot"
                    + (version >= TakesDotsInPaths ? ", or \"pathStyle\": true where the server takes it" : ""),
                $"{path}.bucket"
            );
        }
    }
}
