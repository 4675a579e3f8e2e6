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
        foreach ((S3Repository bucket, string path) in StatedBuckets.Of(topology))
            yield return (bucket.Endpoint, $"{path}.endpoint");
        EquatableArray<BackupRepository> repositories = topology.Backup?.Repositories ?? [];
        for (int i = 0; i < repositories.Count; i++)
        {
            if (repositories[i].Azure is { } azure)
                yield return (azure.Host, FormattableString.Invariant($"backup.repositories[{i}].azure.endpoint"));
            if (repositories[i].Sftp is { } sftp)
                yield return (sftp.Host, FormattableString.Invariant($"backup.repositories[{i}].sftp.host"));
        }
        if (topology.StandbyOf?.Repository?.Source.Azure is { } container)
            yield return (container.Host, "standbyOf.repository.azure.endpoint");
        if (topology.StandbyOf?.Repository?.Source.Sftp is { } upstream)
            yield return (upstream.Host, "standbyOf.repository.sftp.host");
        EquatableArray<string> followed = topology.StandbyOf?.Hosts ?? [];
        for (int i = 0; i < followed.Count; i++)
            yield return (followed[i], FormattableString.Invariant($"standbyOf.hosts[{i}]"));
    }

    /// <summary>RFC 1122, 3.2.1.3, and RFC 6761, 6.3.</summary>
    private static bool IsOwn(string host) =>
        IPAddress.TryParse(host, out IPAddress? address)
            ? IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any)
            : host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
                || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);
}
