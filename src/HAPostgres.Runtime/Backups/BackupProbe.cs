using System.Text.Json;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Repositories;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Backups;

/// <summary>Asks every repository what it holds, as a member would: from inside the cluster's network.</summary>
internal static class BackupProbe
{
    /// <summary>It lists every file of the archive.</summary>
    private static readonly TimeSpan s_factsLimit = TimeSpan.FromMinutes(2);

    /// <exception cref="DeployException">The manifest has no backup, or nobody answered.</exception>
    public static Task<BackupSet> LookAsync(CommandContext context, CancellationToken cancel)
    {
        BackupTopology backup = Stated(context.Topology);
        return LookAsync(context, backup.Stanza, [.. backup.Repositories], cancel);
    }

    /// <param name="stanza">This cluster's, or that of another one that it follows.</param>
    /// <exception cref="DeployException">Nobody answered.</exception>
    public static async Task<BackupSet> LookAsync(
        CommandContext context,
        string stanza,
        IReadOnlyList<BackupRepository> repositories,
        CancellationToken cancel
    )
    {
        Request request = new(stanza, [.. repositories.Select(static r => r.Name)], BackupTopology.Port);
        InternalJob job = new(context) { Secrets = ["ca.crt", "backup-client.crt", "backup-client.key"] };
        var result = await job.RunAsync(request, cancel, answers => !Parse(answers).Repositories.Any(static s => s.Unread));
        return Parse(result.Need("The repositories could not be read", "Run 'logs backup-<host>' for details."));

        BackupSet Parse(JsonElement[] answers) => BackupSet.Parse([.. answers.Select(static a => a.GetRawText())], repositories);
    }

    /// <summary>Asks the repositories by the network, and the host of each what it knows of its own.</summary>
    /// <exception cref="DeployException">The manifest has no backup, or no repository answered.</exception>
    /// <param name="recorded">Whether to prefer the facts that a repository has recorded to those of a job.</param>
    public static async Task<BackupReport> ReadAsync(CommandContext context, CancellationToken cancel, bool recorded = false)
    {
        Task<BackupSet> set = LookAsync(context, cancel);
        (string Name, Task<Observation<RepositoryFacts>> Facts)[] facts =
        [
            .. Stated(context.Topology)
                .Repositories.Select(r =>
                    (r.Name, Observation.OfAsync(() => FactsAsync(context, r, recorded ? set : null, cancel), cancel))
                ),
        ];
        await Task.WhenAll(facts.Select(static f => f.Facts));
        return BackupReport.Of(await set, facts.ToDictionary(static f => f.Name, static f => f.Facts.Result));
    }

    /// <exception cref="DeployException">The manifest has no backup.</exception>
    public static BackupTopology Stated(ClusterTopology topology) =>
        topology.Backup
        ?? throw DeployException.PreconditionMissing(
            $"{topology.Name} has no backup repository configured.",
            "Add a repository to backup.repositories in the manifest, build, then run 'setup' and 'deploy'."
        );

    /// <param name="set">The backups, if recorded facts are acceptable. The record may predate a backup with corrupt pages.</param>
    private static async Task<RepositoryFacts> FactsAsync(
        CommandContext context,
        BackupRepository repository,
        Task<BackupSet>? set,
        CancellationToken cancel
    )
    {
        BackupTopology backup = Stated(context.Topology);
        ReadRecordedFacts request = new(
            backup.Stanza,
            repository.Name,
            backup.Repositories.ToList().IndexOf(repository) + 1,
            BackupTopology.Port
        );
        FactsResponse found =
            set is not null && await context.Local.TryAsync(request, cancel) is { Succeeded: true } record && !(await set).Damaged.Any()
                ? record.Value
                : (await new RepositoryJob(context, repository).RunAsync(new ReadFacts(), s_factsLimit, cancel)).Value;
        RepositoryFacts facts = RepositoryFacts.Parse(repository.Name, found.Facts.GetRawText()) with { Refusal = found.Refusal };
        return facts.Damaged.Count > 0 ? facts with { Damaged = await DamagedRelations.NameAsync(context, facts.Damaged, cancel) } : facts;
    }

    /// <summary>What a service of the stack runs with, for a one-shot service that is to have the same.</summary>
    /// <param name="key">The service's name inside the stack.</param>
    public static async Task<ContainerSpec> ContainerAsync(CommandContext context, string key, CancellationToken cancel)
    {
        string name = $"{context.Topology.Name}_{key}";
        return (await context.Swarm.ServicesAsync(context.Topology.Name, cancel))
            .FirstOrDefault(s => s.Spec!.Name == name)
            ?.Spec?.TaskTemplate?.ContainerSpec
            ?? throw DeployException.PreconditionMissing($"The swarm has no service {name}.", "Run 'deploy' first.");
    }

    /// <param name="role">Of the label that the host carries: "patroni" or "backup".</param>
    public static async Task<SwarmNode> NodeAsync(CommandContext context, string role, string host, CancellationToken cancel) =>
        (await context.Swarm.NodesAsync(cancel)).FirstOrDefault(n => n.Ready && n.Label(context.Topology.LabelPrefix + role) == host)
        ?? throw DeployException.Failed(
            $"No ready node has the label {context.Topology.LabelPrefix}{role}={host}.",
            "Run 'status' to list the nodes, and start the host that is down."
        );

    [AgentJob("backups", "backup.catalog.read", Reads = true)]
    internal sealed record Request(string Stanza, string[] Repositories, int Port) : IAgentRequest<JsonElement[]>;

    [AgentJob("recorded-facts", "backup.catalog.recorded_facts", Reads = true)]
    internal sealed record ReadRecordedFacts(string Stanza, string Repository, int Number, int Port) : IAgentRequest<FactsResponse>;

    [AgentJob("archive-facts", "backup.repository.facts", Reads = true)]
    internal sealed record ReadFacts : IAgentRequest<FactsResponse>;

    /// <param name="Facts">Recorded facts have the format of the repository's image, which may be from an earlier release.</param>
    internal sealed record FactsResponse(JsonElement Facts, string? Refusal);
}
