using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Each read and each test must succeed.</summary>
internal sealed class ReadRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    public override IEnumerable<Finding> Find() =>
        [
            .. State.Tests.Where(static c => !c.Passed).Select(static c => Symptom("test-failed", c.Name, c.Detail).Fails(c.Name)),
            .. Unread(State.Members.Failed("Patroni members"), "patroni"),
            .. Unread(State.Etcd.Failed("etcd"), "etcd"),
            .. Unread(State.Settings.Failed("the settings"), "parameters"),
            .. OnLeader(Unread(State.Objects.Failed(DeclaredObjects.Name), DeclaredObjects.Name)),
            .. OnLeader(Unread(State.Database.Failed("the database"))),
            .. Unread(State.Certificates.Failed("certificates"), "certificates"),
            .. Unread(State.History.Failed("the primary cluster's timeline history"), $"history of {Manifest.StandbyOf?.Cluster}"),
            .. Unread([
                .. State.StoredAsLearners.Failed("etcd databases"),
                .. State.Record.Failed("the cluster's record in etcd"),
                .. State.Poolers.Failed("poolers"),
                .. State.PoolerLogins.Failed("the database through the poolers"),
                .. State.Activity.Failed("the members' activity"),
                .. State.Dynamic.Failed("the dynamic configuration"),
                .. State.Backups.Known?.Unseen ?? State.Backups.Failed("backups"),
                .. State.Access.Failed("logins"),
                .. State.Work.Failed("the sessions"),
                .. State.Errors.Failed("the logs"),
                .. State.Upkeep.Failed("the swarm's settings"),
                .. State.DataPathPort.Failed("the swarm's data path port"),
                .. State.Updates.Failed("security updates"),
                .. State.Unfinished.Failed(UnfinishedOperation.Subject),
            ]),
            .. State.Hosts.SelectMany(static h => UnreadOn(h.Key, h.Value.Failed(h.Key))),
            .. State.Overlay.SelectMany(static h => UnreadOn(h.Key, h.Value.Failed($"the overlay network on {h.Key}"))),
            .. (State.Access.Known ?? [])
                .Where(s => s.Error is not null && State.Serves(Deployed, s.Name))
                .SelectMany(static s => UnreadOn(s.Name, $"logins on {s.Name}: {s.Error}")),
            .. (State.Work.Known?.Errors ?? [])
                .Concat(State.Activity.Known?.Errors ?? [])
                .DistinctBy(static e => e.Key)
                .Where(e => State.Serves(Deployed, e.Key) && State.Server(e.Key)?.Error is null)
                .SelectMany(static e => UnreadOn(e.Key, $"the sessions on {e.Key}: {e.Value}")),
        ];

    private IEnumerable<Finding> OnLeader(IEnumerable<Finding> findings) => findings.Select(f => f with { WaitsOn = View?.Leader?.Name });

    /// <param name="subject">The host or member that could not be read.</param>
    public static IEnumerable<Finding> UnreadOn(string subject, params string[] reasons) =>
        Unread(reasons).Select(finding => finding with { Subject = subject, WaitsOn = subject });

    public static IEnumerable<Finding> Unread(IEnumerable<string> reasons, params string[] checks) =>
        from reason in reasons
        let finding = Symptom("unread", "doctor", $"the check is incomplete, could not read {reason}")
        select finding.Advise("Fix the cause, then run 'doctor' again.").Fails(checks);
}
