using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Etcd;

/// <summary>Asks every member of etcd how it is, from inside the internal network: its ports are never published.</summary>
internal static class EtcdProbe
{
    /// <summary>Reads all members of the topology, once the awaited ones are healthy or the patience has run out.</summary>
    public static async Task<IReadOnlyList<EtcdView>> WaitAsync(
        CommandContext context,
        ClusterTopology topology,
        TimeSpan patience,
        IEnumerable<EtcdMember> awaited,
        CancellationToken cancel
    )
    {
        EquatableArray<EtcdMember> members = topology.Etcd.Members;
        Request request = new([.. members.Select(static m => m.Name)], [.. awaited.Select(static m => m.Name)], patience.TotalSeconds);
        var result = await new InternalJob(context).RunAsync(request, cancel, static r => r.Values.All(static s => s is { Healthy: true }));
        var states = result.Need("Could not read the etcd status", "Run 'status' to check the services.");
        if (request.Members.Except(states.Keys).FirstOrDefault() is { } missing)
            throw DeployException.Failed($"The etcd status of {missing} is missing from the response.", "Run the command again.");
        return
        [
            .. members.Select(m =>
                states[m.Name] is { } s
                    ? new(m.Name, m.Host, s.Healthy, s.Leads, new ByteSize(s.Size), s.Version)
                    {
                        Alarms = s.Alarms.ToEquatableArray(),
                        Copy = s.Copy,
                    }
                    : new EtcdView(m.Name, m.Host, false, false, null, "")
            ),
        ];
    }

    [AgentJob("etcd", "etcd.health.read", Reads = true)]
    internal sealed record Request(string[] Members, string[] Awaited, double Patience) : IAgentRequest<Dictionary<string, State?>>;

    internal sealed record State(bool Healthy, bool Leads, long Size, string Version, string[] Alarms, int? Copy);
}
