using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Probes;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The errors that the servers and their logs show. They explain why a member does not serve.</summary>
internal sealed class ServerRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    /// <summary>It is no symptom, because the remedy of its cause would replace the advice on how to continue without a replica.</summary>
    public static Finding CommitsWait(string leader) =>
        Problem("commits-wait", leader, "commits wait, because no synchronous replica is connected")
            .Advise("Bring back a replica.")
            .Advise("To accept commits that only the leader has until then, run 'resume --unreplicated'.");

    public override IEnumerable<Finding> Find()
    {
        if (State.History.Known is { Follows: false } history)
            yield return Outage("history-diverged", Manifest.Name, $"{history}")
                .Advise(FollowedHistory.Remedy(Manifest))
                .Fails($"history of {Manifest.StandbyOf!.Cluster}");
        foreach ((string service, LogError error) in (State.Errors.Known ?? []).Where(e => !State.Serves(Deployed, e.Key)))
        {
            bool isReplica = View is { ServingLeader: not null } && View.Replicas.Any(r => r.Name == service);
            bool isDown = error.Kind != LogErrorKind.Replication && State.Server(service) is not { Error: null };
            string effect = isReplica ? "the replica does not stream" : "the service fails";
            // The data of a standby cluster may conflict with its primary cluster instead.
            bool isOwnFault = isReplica && (!View!.IsStandby || State.History.Known is { Follows: true });
            bool awaitsRewind = error.Kind == LogErrorKind.Forked && State.Record.Known?.Verified.Contains(service) == true;
            bool hasOwnWal = error.Kind is LogErrorKind.Forked or LogErrorKind.Diverged;
            if (error.Kind == LogErrorKind.Unread)
                yield return ReadRules.UnreadOn(service, $"the log of {service}: {error.Text}").Single();
            // The members of a standby cluster accept no commits.
            else if (isReplica && hasOwnWal && !awaitsRewind && !View!.IsStandby)
                yield return KeepCommits(
                    Problem("replica-data", service, $"the replica may have commits that the leader lacks: {error.Text}")
                );
            else if (isOwnFault && (hasOwnWal || error.Kind == LogErrorKind.Data))
                yield return Problem("replica-data", service, $"the replica cannot continue with its data: {error.Text}")
                    .Advise("If it only needs a rewind after a failover, or WAL that the leader has removed, it rejoins automatically.")
                    .For("member", static (f, member) => f.Run(Hapg($"reinit {member}"), "to replace its data with the leader's"))
                    .As(FindingRole.Suspect);
            else if (isReplica || isDown || Deployed.StandbyOf is not null)
                yield return Problem("service-error", service, $"{effect}: {error.Text}")
                    .For("service", (f, name) => Repair(f.First($"Fix this error. 'logs {name}' shows its context.")))
                    .As(FindingRole.Suspect);
        }
        foreach (ServerAccess server in State.Access.Known ?? [])
        {
            if (server.CommitsWait)
                yield return CommitsWait(server.Name);
            else if (server.Primary && State.Record.Known?.ParseConfiguration()?[ClusterRecord.Unreplicated] is not null)
                yield return Problem(
                        "commits-unreplicated",
                        server.Name,
                        "commits are acknowledged without a replica, as an operator allowed"
                    )
                    .Advise("Bring back a replica. The exception ends when a replica streams.");
            if (server.Primary && server.Blocks(Deployed) is { } setting)
                yield return Repair(Symptom("blocking-setting", server.Name, $"{setting} makes {AccessBarrier.Rejected(setting)} fail"));
        }
    }
}
