using System.Globalization;
using HAPostgres.Manifests;

namespace HAPostgres.Resolving;

/// <summary>Where a backup repository is. One that states several places, or none, is reported by a rule.</summary>
internal static class Repositories
{
    private const int HttpsPort = 443;

    /// <returns>Of another cluster; null where none is stated.</returns>
    public static BackupRepository? Upstream(StandbyRepositorySettings repository, string cluster) =>
        repository.S3 is { Bucket: not null, Endpoint: not null }
            ? new BackupRepository { Name = ServiceNames.Upstream, S3 = S3(repository.S3, cluster) }
        : repository.Azure is { Account: not null, Container: not null }
            ? new BackupRepository { Name = ServiceNames.Upstream, Azure = Azure(repository.Azure, cluster) }
        : repository.Sftp is { Host: not null, Path: not null, Fingerprint: not null }
            ? new BackupRepository { Name = ServiceNames.Upstream, Sftp = Sftp(repository.Sftp) }
        : null;

    public static BackupRepository Resolve(BackupRepositorySettings repository, string cluster)
    {
        if (repository.S3 is { Bucket: not null, Endpoint: not null })
            return new BackupRepository { Name = repository.Name ?? $"{ServiceNames.Backup}-s3", S3 = S3(repository.S3, cluster) };
        if (repository.Azure is { Account: not null, Container: not null })
            return new BackupRepository
            {
                Name = repository.Name ?? $"{ServiceNames.Backup}-azure",
                Azure = Azure(repository.Azure, cluster),
            };
        if (repository.Sftp is { Host: not null, Path: not null, Fingerprint: not null })
            return new BackupRepository { Name = repository.Name ?? $"{ServiceNames.Backup}-sftp", Sftp = Sftp(repository.Sftp) };
        return new BackupRepository
        {
            Name = repository.Name ?? $"{ServiceNames.Backup}-{ServiceNames.PartOf(repository.Host ?? "")}",
            Host = repository.Host,
            Directory = repository.Directory ?? $"/var/lib/pgbackrest/{cluster}",
        };
    }

    /// <summary>The manifest key that contains the settings of a remote repository.</summary>
    public static string KindOf(BackupRepository remote) =>
        remote.S3 is not null ? "s3"
        : remote.Azure is not null ? "azure"
        : "sftp";

    private static S3Repository S3(S3RepositorySettings s3, string cluster)
    {
        (string host, int port) = SplitEndpoint(s3.Endpoint!);
        return new S3Repository
        {
            Bucket = s3.Bucket!,
            Endpoint = host,
            Port = port,
            Region = s3.Region,
            PathStyle = s3.PathStyle,
            Path = s3.Path ?? $"/{cluster}",
            OwnAuthority = s3.OwnAuthority,
        };
    }

    private static AzureRepository Azure(AzureRepositorySettings azure, string cluster)
    {
        string prefix = $"{azure.Account}.";
        (string host, int port) = SplitEndpoint(azure.Endpoint ?? $"{prefix}blob.core.windows.net");
        return new AzureRepository
        {
            Account = azure.Account!,
            Container = azure.Container!,
            // pgBackRest prepends the account name.
            Endpoint = host.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) ? host.Substring(prefix.Length) : host,
            Port = port,
            Path = azure.Path ?? $"/{cluster}",
            OwnAuthority = azure.OwnAuthority,
        };
    }

    private static (string Host, int Port) SplitEndpoint(string endpoint)
    {
        string[] parts = endpoint.Split(':');
        return (parts[0], parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : HttpsPort);
    }

    private static SftpRepository Sftp(SftpRepositorySettings sftp) =>
        new()
        {
            Host = sftp.Host!,
            Port = sftp.Port,
            User = sftp.User,
            Path = sftp.Path!,
            Fingerprint = Hexadecimal(sftp.Fingerprint!),
        };

    // ssh-keygen leaves the padding of base 64 away.
    private static string Hexadecimal(string fingerprint) =>
        string.Concat(
            Convert
                .FromBase64String(fingerprint.Substring("SHA256:".Length) + "=")
                .Select(static b => b.ToString("x2", CultureInfo.InvariantCulture))
        );
}
