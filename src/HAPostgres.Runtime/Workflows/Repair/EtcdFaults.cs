using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Finds lost etcd volumes, and members that cannot use etcd.</summary>
internal sealed class EtcdFaults(CommandContext context, Evidence evidence)
{
    private const string ForceNewCluster = "ETCD_FORCE_NEW_CLUSTER=true";

    public IEnumerable<Fault> Find()
    {
        DeployedMember[] all = [.. evidence.Members(MemberKind.Etcd)];
        DeployedMember[] empty = [.. all.Where(m => EtcdMembership.Refuses(m.Service.UpdatedAt, evidence.TasksOf(m.Service)))];
        if (empty.Length > 0)
            yield return new(string.Join(", ", empty.Select(static m => m.Name)), "the etcd member has lost its volume or its membership")
            {
                // No other member has data, so no second quorum can exist.
                Steps =
                    all.Except(empty).ToArray() is [var survivor] && evidence is { State.Members.IsAsked: true, State.Deployed: not null }
                        ?
                        [
                            new(
                                "force-quorum",
                                survivor.Name,
                                $"make {survivor.Name} the only etcd member",
                                Effect.Restart,
                                c => ForceAsync(survivor, c)
                            ),
                        ]
                        : [],
            };
        if (evidence.HasRun && evidence.Configuration.IsSeen(out string? stored, out _) && stored.Length == 0 && evidence.Servers.Count > 0)
            yield return new("etcd", "etcd has lost the cluster's state, so no failover is possible")
            {
                Steps =
                [
                    new("restart", "members", "restart the members, the most advanced one first", Effect.RestartOfLeader, RejoinAsync),
                ],
            };
        if (evidence.View is not { ServingLeader: not null, Paused: false } view)
            yield break;
        foreach (
            DeployedMember member in evidence
                .Members(MemberKind.Patroni)
                .Where(m =>
                    view.Members.All(v => v.Name != m.Name)
                    && evidence.Servers.Any(s => s.Name == m.Name && s is { Error: null, Primary: false })
                )
        )
            yield return new(member.Name, "PostgreSQL is running, but Patroni is not registered in etcd")
            {
                Steps =
                [
                    new(
                        "restart",
                        member.Name,
                        $"restart {member.Name}",
                        Effect.RestartOfReplica,
                        c => ServiceRestart.RunAsync(context, [member.Service], c)
                    ),
                ],
            };
    }

    /// <summary>
    /// A running Patroni rejects an etcd whose Raft term has gone back, until it restarts. The first member to restart becomes the
    /// leader, because etcd no longer records which members have every commit.
    /// </summary>
    private async Task RejoinAsync(CancellationToken cancel)
    {
        // A leader that has lost etcd may be restarting as a replica.
        var access = await Observation.PatientlyAsync(
            context.Clock,
            TimeSpan.FromMinutes(1),
            () => Observation.OfAsync(() => ServerAccess.ReadAsync(context, evidence.Deployed, passwords: [], cancel), cancel),
            cancel,
            all => MostAdvanced(all) is not null
        );
        ServerAccess[] servers = access.Need("The members' WAL positions", "Run the command again.");
        string newest =
            MostAdvanced(servers)
            ?? throw DeployException.Failed(
                "No member was restarted, because it is unknown which one has the latest commits: "
                    + string.Join("; ", servers.Select(static s => $"{s.Name}: {s.Error ?? (s.Primary ? "primary" : "replica")}")),
                "Bring back all members, then run the command again. If a member is permanently lost, accept the loss of its commits with "
                    + "'docker service update --force' on the member that should become the leader."
            );
        ILookup<bool, SwarmService> first = evidence.Members(MemberKind.Patroni).ToLookup(m => m.Name == newest, static m => m.Service);
        await ServiceRestart.RunAsync(context, first[true], cancel);
        await new SharedSteps(context).WaitForLeader(newest, $"Run 'logs {newest}' to find the cause.").Run(cancel);
        await ServiceRestart.RunAsync(context, first[false], cancel);
    }

    /// <returns>Null if a member that cannot be read may have later commits.</returns>
    private string? MostAdvanced(ServerAccess[] all)
    {
        ServerAccess[] servers = [.. all.IntersectBy(evidence.Members(MemberKind.Patroni).Select(static m => m.Name), static s => s.Name)];
        return servers.Where(static s => s.Primary).ToArray() switch
        {
            [var primary] => primary.Name,
            [] when servers.All(static s => s.Error is null) => servers.MaxBy(static s => s.Position)?.Name,
            _ => null,
        };
    }

    private async Task ForceAsync(DeployedMember survivor, CancellationToken cancel)
    {
        await ServiceRestart.RunAsync(context, [survivor.Service], cancel, static c => c.Env = [.. c.Env!.Union([ForceNewCluster])]);
        await ServiceRestart.RunAsync(context, [survivor.Service], cancel, static c => c.Env!.Remove(ForceNewCluster));
    }
}
