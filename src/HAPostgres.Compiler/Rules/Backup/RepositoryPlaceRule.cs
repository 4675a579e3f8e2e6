using HAPostgres.Manifests;

namespace HAPostgres.Rules;

internal sealed class RepositoryPlaceRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG9108", "A repository must have exactly one location", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        List<BackupRepositorySettings> repositories = context.Manifest.Backup.Repositories ?? [];
        for (int i = 0; i < repositories.Count; i++)
        {
            string[] places = [.. PlacesOf(repositories[i])];
            if (places.Length == 1)
                continue;
            context.ReportUnusable(
                Descriptor,
                places.Length == 0
                    ? "the repository has no location. Specify \"host\" (a directory on a swarm host), \"s3\" (a bucket), \"azure\" "
                        + "(a Blob Storage container) or \"sftp\" (an SSH server)"
                    : $"the repository specifies {string.Join(" and ", places)}, but can have only one location. Declare a separate "
                        + "repository for each location",
                FormattableString.Invariant($"backup.repositories[{i}]")
            );
        }
    }

    private static IEnumerable<string> PlacesOf(BackupRepositorySettings repository)
    {
        if (repository.Host is not null || repository.Directory is not null)
            yield return repository.Host is null ? "\"directory\"" : "\"host\"";
        if (repository.S3.Bucket is not null || repository.S3.Endpoint is not null)
            yield return "\"s3\"";
        if (repository.Azure.Account is not null || repository.Azure.Container is not null)
            yield return "\"azure\"";
        if (repository.Sftp.Host is not null || repository.Sftp.Path is not null)
            yield return "\"sftp\"";
    }
}
