namespace HAPostgres.Rules;

internal sealed class RepositoryWithDataRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9101", "Backups and data share a single host or failure domain", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        EquatableArray<BackupRepository> repositories = topology.Backup?.Repositories ?? [];
        if (repositories.Count == 0 || topology.Patroni.Members.Count == 0)
            return;
        string[] kept = [.. repositories.Select(static r => r.Host).OfType<string>()];
        // What is away from the swarm is not lost with its hosts.
        if (kept.Length < repositories.Count)
            return;
        string[] places = [.. kept.Concat(topology.Patroni.Members.Select(static m => m.Host)).Distinct()];
        if (places.Length == 1)
            context.Report(
                Descriptor,
                $"all backups and all data are stored on \"{places[0]}\", so the loss of that host destroys both. Add a repository on "
                    + "another host",
                "backup.repositories[0].host",
                "backup.repositories"
            );
        else if (SharedDomain(topology, places) is string domain)
            context.Report(
                Descriptor,
                $"all backups and all data are stored in failure domain \"{domain}\", so the loss of that domain destroys both. Add a "
                    + "repository in another failure domain",
                "backup.repositories[0].host",
                "backup.repositories"
            );
    }

    /// <returns>Null where they are in several, or where one states none.</returns>
    private static string? SharedDomain(ClusterTopology topology, string[] hosts)
    {
        string?[] domains = [.. topology.Hosts.Where(h => hosts.Contains(h.Name)).Select(static h => h.FailureDomain).Distinct()];
        return domains.Length == 1 ? domains[0] : null;
    }
}
