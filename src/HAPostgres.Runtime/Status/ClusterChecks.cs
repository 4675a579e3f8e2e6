using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status;

/// <summary>All checks of <c>verify</c>. Every check runs, whatever the others find.</summary>
internal sealed class ClusterChecks(CommandContext context)
{
    public async Task<IReadOnlyList<Check>> RunAsync(CancellationToken cancel)
    {
        Database database = new(context);
        IReadOnlyList<SwarmNode> nodes = [.. (await context.Swarm.NodesAsync(cancel)).Where(static n => n.Ready)];
        Observation<ClusterView> members = context.Topology.StandbyOf is null
            ? Observation.NotYet<ClusterView>()
            : await context.Observer.LookAsync(cancel);
        bool follows = members.IsSeen(out ClusterView? view, out _) && view.IsStandby;
        // The checks run sequentially. While several jobs start, a login on a small host can exceed the pooler's timeout.
        return
        [
            .. await GroupAsync("patroni", () => MembershipChecks.RunAsync(context, cancel), cancel),
            .. await GroupAsync("ports", () => PortsAsync(cancel), cancel),
            .. await GroupAsync("etcd", () => EtcdAsync(cancel), cancel),
            .. await GroupAsync(
                "data",
                () =>
                    follows
                        ? new StandbyChecks(context, database, nodes).RunAsync(cancel)
                        : new DataChecks(context, database, nodes).RunAsync(cancel),
                cancel
            ),
            .. !follows ? [] : await GroupAsync("history", () => HistoryAsync(members, cancel), cancel),
            .. await GroupAsync("settings", () => new SettingsChecks(context, database, nodes).RunAsync(cancel), cancel),
            .. await GroupAsync(DeclaredObjects.Name, async () => [await DeclaredObjects.CheckAsync(context, cancel)], cancel),
            .. await GroupAsync("certificates", async () => [await CertificatesAsync(cancel)], cancel),
            // pgBackRest checks no archive without a primary.
            .. follows ? [] : await GroupAsync("archive", () => ArchiveCheck.RunAsync(context, cancel), cancel),
        ];
    }

    private async Task<IReadOnlyList<Check>> HistoryAsync(Observation<ClusterView> members, CancellationToken cancel) =>
        [StandbyChecks.History(context.Topology, await FollowedHistory.LookAsync(context, members, cancel))];

    /// <summary>What one group is refused is a failure of its own, and ends none of the others.</summary>
    internal static async Task<IReadOnlyList<Check>> GroupAsync(
        string name,
        Func<Task<IReadOnlyList<Check>>> checks,
        CancellationToken cancel
    ) =>
        (await Observation.OfAsync(checks, cancel)).IsSeen(out IReadOnlyList<Check>? results, out string? reason)
            ? results
            : [new Check(name, false, $"could not be read: {reason}")];

    private async Task<IReadOnlyList<Check>> PortsAsync(CancellationToken cancel) =>
        [.. (await new PublishedPorts(context).CheckAsync(cancel)).Select(Port)];

    private async Task<IReadOnlyList<Check>> EtcdAsync(CancellationToken cancel) =>
        [Etcd(await EtcdProbe.LookAsync(context, cancel), context.Topology.Etcd.Quorum)];

    private async Task<Check> CertificatesAsync(CancellationToken cancel)
    {
        IReadOnlyList<ClusterCertificate> all = await CertificateProbe.ReadAsync(context, cancel);
        CertificateProbe.Warn(context.Report, context.Topology, all);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        // A certificate that expires soon is only a warning.
        return new(
            "certificates",
            !all.Any(c => c.HasEnded(now)),
            all.MinBy(static c => c.Ends) is { } first
                ? $"{first.File} {first.End(now)} (earliest of {all.Count})"
                : "no certificates found"
        );
    }

    private static Check Port(PortResult port) =>
        new(
            $"port {port.Port} on {port.Node}",
            port.State == PortState.Answers,
            port.State switch
            {
                PortState.Answers => $"the {port.Purpose} port responds at {port.Address}",
                PortState.InsideOnly =>
                    $"{port.Purpose} responds inside the swarm, but is unreachable from this machine at {port.Address}: {port.Detail}",
                _ => $"no response from {port.Address}: {port.Detail}",
            }
        );

    internal static Check Etcd(IReadOnlyList<EtcdView> members, int quorum)
    {
        List<string> silent = [.. members.Where(static m => !m.Healthy).Select(static m => m.Name)];
        int healthy = members.Count - silent.Count;
        string detail = $"{healthy} of {members.Count} members healthy";
        if (silent.Count > 0)
            detail += $"; unhealthy: {string.Join(", ", silent)}{(healthy < quorum ? "; no quorum" : "")}";
        string? alarm = EtcdHealth.Alarm(members);
        return new Check("etcd", silent.Count == 0 && alarm is null, alarm is null ? detail : $"{detail}; {alarm}");
    }
}
