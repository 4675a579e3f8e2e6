using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>
/// Makes one member the whole etcd cluster, to which the deployment adds the others again. Its record may be outdated, so it listens on a
/// private port until the record is discarded. In failsafe mode, a running leader serves meanwhile.
/// </summary>
internal sealed class EtcdReduction(CommandContext context, ClusterState state)
{
    /// <summary>After a Raft snapshot and a restart, new members copy the database. The log may differ from it.</summary>
    private const string Snapshots = "ETCD_SNAPSHOT_COUNT=1";

    private const int PrivatePort = RepairStep.ReduceEtcd.PrivatePort;

    private static readonly ScaledLimit s_quorumLimit = ScaledLimit.Docker(TimeSpan.FromSeconds(90));

    private int ClientPort => state.Running(context.Topology).Etcd.ClientPort;

    public async Task ForceQuorumAsync(DeployedMember survivor, CancellationToken cancel)
    {
        await ServiceRestart.RunAsync(context, [survivor.Service], cancel, Listen(PrivatePort, Snapshots, RepairStep.ForceQuorum.Variable));
        await DiscardRecordAsync(survivor.Name, cancel);
        await ServeAsync(survivor, cancel);
    }

    /// <summary>Removes the other members through the quorum, so that they cannot form a second one with their volumes.</summary>
    public async Task ReduceAsync(CancellationToken cancel)
    {
        DeployedMember[] members = state.Active(context.Topology, MemberKind.Etcd);
        // A rolling restart would move the leader of PostgreSQL to an etcd member that may not have its lock.
        await ServiceRestart.BeginAsync(context, members.Select(static m => m.Service), Listen(PrivatePort, Snapshots), cancel);
        Reduce request = new([.. members.Select(static m => m.Name)], PrivatePort, context.Scale.Of(s_quorumLimit).TotalSeconds);
        string survivor = (await new InternalJob(context).RunAsync(request, cancel)).Need(
            "Could not reduce etcd to one member",
            "etcd does not serve the cluster until the repair is complete. Bring back its members, then run the command again."
        );
        await DiscardRecordAsync(survivor, cancel);
        // The removed members exit until they are added again. The survivor is last, because its port shows an interrupted repair.
        ILookup<bool, DeployedMember> kept = members.ToLookup(m => m.Name == survivor);
        await ServiceRestart.BeginAsync(context, kept[false].Select(static m => m.Service), Listen(ClientPort), cancel);
        await ServeAsync(kept[true].Single(), cancel);
    }

    public Task ServeAsync(DeployedMember member, CancellationToken cancel) =>
        ServiceRestart.RunAsync(context, [member.Service], cancel, Listen(ClientPort));

    private async Task DiscardRecordAsync(string member, CancellationToken cancel)
    {
        Discard request = new(member, PrivatePort, new EtcdAdministration(context).Prefix);
        (await new InternalJob(context).RunAsync(request, cancel)).Need(
            $"Could not discard the record of {member}",
            "Run the command again."
        );
    }

    private static Action<ContainerSpec> Listen(int port, params string[] more) =>
        container =>
            container.Env = [
                .. from variable in container.Env!.Except([Snapshots, RepairStep.ForceQuorum.Variable])
                select RepairStep.ReduceEtcd.IsListener(variable) ? $"{variable[..variable.LastIndexOf(':')]}:{port}" : variable,
                .. more,
            ];

    [AgentJob("reduce-etcd", "etcd.membership.reduce")]
    internal sealed record Reduce(string[] Members, int Port, double Patience) : IAgentRequest<string>;

    [AgentJob("discard-record", "patroni.election.discard")]
    internal sealed record Discard(string Member, int Port, string Prefix) : IAgentRequest<Done>;
}
