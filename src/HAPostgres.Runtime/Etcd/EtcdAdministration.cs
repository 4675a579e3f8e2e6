using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Etcd;

/// <summary>Reads and changes etcd's members and keys.</summary>
internal sealed class EtcdAdministration(CommandContext context)
{
    private const string Remedy = "Run 'status' to check the etcd members.";

    /// <summary>Seconds for which a request is repeated.</summary>
    private const double Patience = 90;

    private ClusterTopology Topology => context.Topology;

    /// <summary>The start of Patroni's keys.</summary>
    public string Prefix => $"{Topology.Patroni.Namespace}/{Topology.Patroni.Scope}";

    public string[] Members => [.. Topology.Etcd.Members.Select(static m => m.Name)];

    private double ChangePatience => Math.Min(Patience, context.Options.Timeout.TotalSeconds);

    private InternalJob Job => new(context);

    public string PeerUrl(EtcdMember member) => $"https://{member.Name}.{Topology.Domain}:{Topology.Etcd.PeerPort}";

    /// <param name="names">The members of the manifest, and those whose services exist.</param>
    /// <param name="patience">How long to wait for a quorum.</param>
    /// <param name="stored">Whether to copy and read each member's database too.</param>
    public async Task<Observation<EtcdCluster>> LookAsync(
        IReadOnlyCollection<string> names,
        TimeSpan patience,
        bool stored,
        CancellationToken cancel
    )
    {
        // An anonymous volume has space for the copies, and is removed with the container.
        InternalJob job = new(context) { Settings = new() { Mounts = stored ? [new() { Type = "volume", Target = "/var/tmp" }] : [] } };
        ReadMembers request = new(names, stored, patience.TotalSeconds);
        return (await job.RunAsync(request, cancel, r => r.DatabaseRead == stored && r.Members.All(static m => m.Healthy))).Observed;
    }

    public async Task<EtcdCluster> ChangeAsync(IReadOnlyCollection<string> names, MemberChange change, CancellationToken cancel) =>
        (await Job.RunAsync(new ChangeMembers(names, change, ChangePatience), cancel)).Need(
            $"The etcd request '{change.Action}' for {change.Id ?? change.Urls[0]} failed",
            "No further changes were made. Check etcd with 'status', fix the cause, then run 'deploy' again to resume."
        );

    /// <summary>Frees space in full databases, so that etcd accepts writes again.</summary>
    public async Task<EtcdCluster> FreeRoomAsync(IReadOnlyCollection<string> names, CancellationToken cancel)
    {
        // The members are defragmented in turn, with up to 8 GB each.
        InternalJob job = new(context) { Settings = new() { Limit = TimeSpan.FromMinutes(10) } };
        var result = await job.RunAsync(new FreeSpace(names), cancel);
        string? reason = result.Error;
        EtcdCluster? live = null;
        if (
            result.Succeeded && (await LookAsync(names, TimeSpan.FromSeconds(Patience), stored: false, cancel)).IsSeen(out live, out reason)
        )
            reason = $"the stored data exceeds etcd.quotaBackend ({Topology.Etcd.QuotaBackend})";
        return live is { Full: false }
            ? live
            : throw DeployException.Failed(
                $"The etcd database is full and rejects writes. Could not free any space: {reason}.",
                "If an etcd member is down, bring it back. If the data exceeds the quota, another application is writing to etcd: "
                    + "delete its keys or raise etcd.quotaBackend. Then run 'deploy' again."
            );
    }

    public async Task UpdateAsync(string key, Func<string, string> change, CancellationToken cancel)
    {
        string failure = $"Could not update etcd key {key}";
        string value = (await Job.RunAsync(new ReadKey(Members, key, Patience), cancel)).Need(failure, Remedy);
        if (value.Length == 0)
            throw DeployException.Failed($"{failure}: it does not exist.", Remedy);
        (await Job.RunAsync(new WriteKey(Members, key, change(value), Patience), cancel)).Need(failure, Remedy);
    }

    public async Task ClearPatroniStateAsync(CancellationToken cancel)
    {
        ClearKeys request = new(Members, Prefix, ChangePatience);
        (await Job.RunAsync(request, cancel)).Need("Could not clear Patroni's state in etcd", Remedy);
    }

    /// <param name="Action">"add", "add-learner", "promote", "update", "remove" or "move-leader".</param>
    internal sealed record MemberChange(string Action, string? Id, params string[] Urls);

    [AgentJob("members", "etcd.membership.read", Reads = true)]
    internal sealed record ReadMembers(IReadOnlyCollection<string> Members, bool Stored, double Patience) : IAgentRequest<EtcdCluster>;

    [AgentJob("members", "etcd.membership.change")]
    internal sealed record ChangeMembers(IReadOnlyCollection<string> Members, MemberChange Change, double Patience)
        : IAgentRequest<EtcdCluster>;

    [AgentJob("free-room", "etcd.health.free_space")]
    internal sealed record FreeSpace(IReadOnlyCollection<string> Members) : IAgentRequest<Done>;

    [AgentJob("read-key", "etcd.keys.read", Reads = true)]
    internal sealed record ReadKey(string[] Members, string Key, double Patience) : IAgentRequest<string>;

    [AgentJob("write-key", "etcd.keys.write")]
    internal sealed record WriteKey(string[] Members, string Key, string Value, double Patience) : IAgentRequest<Done>;

    [AgentJob("clear-keys", "patroni.keys.clear")]
    internal sealed record ClearKeys(string[] Members, string Prefix, double Patience) : IAgentRequest<Done>;
}
