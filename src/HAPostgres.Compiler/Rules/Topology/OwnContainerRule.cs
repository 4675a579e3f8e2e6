using System.Net;

namespace HAPostgres.Rules;

/// <summary>Servers that containers of the cluster ask, by the only names that are never another machine's.</summary>
internal sealed class OwnContainerRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG1013", "A server address refers to the container itself", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        foreach ((string host, string path) in Servers(context.Topology))
        {
            if (IsOwn(host))
                context.Report(
                    Descriptor,
                    $"inside a container, \"{host}\" refers to the container itself. Use a name or address of the server that other "
                        + "hosts can reach, even if the server runs on a cluster host",
                    path
                );
        }
    }

    public static IEnumerable<(string Host, string Path)> Servers(ClusterTopology topology)
    {
        foreach ((BackupRepository repository, string path) in StatedRepositories.Of(topology))
        {
            if (repository.S3 is { } bucket)
                yield return (bucket.Endpoint, $"{path}.s3.endpoint");
            if (repository.Azure is { } azure)
                yield return (azure.Host, $"{path}.azure.endpoint");
            if (repository.Sftp is { } sftp)
                yield return (sftp.Host, $"{path}.sftp.host");
        }
        if (topology.ImportFrom is { } import)
            yield return (import.Host, "importFrom.host");
        EquatableArray<string> followed = topology.StandbyOf?.Hosts ?? [];
        for (int i = 0; i < followed.Count; i++)
            yield return (followed[i], FormattableString.Invariant($"standbyOf.hosts[{i}]"));
    }

    /// <summary>RFC 1122, 3.2.1.3, and RFC 6761, 6.3.</summary>
    public static bool IsOwn(string host) =>
        IPAddress.TryParse(host, out IPAddress? address)
            ? IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any)
            : host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
                || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);
}
