using HAPostgres.Parameters;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The poolers must serve clients, and the leader's databases must be sound.</summary>
internal sealed class DatabaseRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    /// <summary>The same threshold as in the alert ConnectionsNearLimit.</summary>
    private const double NearLimit = 0.9;

    public override IEnumerable<Finding> Find() => [.. Poolers(), .. State.Database.Known is { } facts ? Of(facts) : [], .. Objects()];

    private IEnumerable<Finding> Poolers()
    {
        foreach ((string node, string error) in State.PoolerLogins.Known ?? [])
            yield return (
                Symptom("pooler-login", $"pooler on {node}", $"logins from this machine fail: {error}") with
                {
                    Subject = node,
                }
            ).Advise($"Check that this machine can reach port {Deployed.PgBouncer.Port}, and run 'logs pgbouncer' for details.");
        foreach ((string address, string status) in (State.Poolers.Known ?? []).Where(static p => p.State != "active"))
        {
            string where = $"pooler at {address}";
            yield return status switch
            {
                "resumed" => Warning("pooler-resumed", where, "the pooler was left paused by a switchover and has been resumed")
                    .Advise("No action is needed."),
                "paused" or "suspended" => Symptom("pooler-paused", where, $"the pooler is {status}, so queries are waiting")
                    .Advise("To resume a paused pooler, run 'doctor' while no other command is changing the cluster."),
                _ => Symptom("unread", where, $"could not read the pooler state: {status}").Advise("Run 'logs pgbouncer' for details."),
            };
        }
    }

    private IEnumerable<Finding> Objects()
    {
        if (State.Objects.Known is not { } objects)
            yield break;
        if (objects.Drift(Manifest) is { Length: > 0 } text)
        {
            Finding drift = Warning("object-drift", DeclaredObjects.Name, $"drift from the manifest: {text}").Fails(DeclaredObjects.Name);
            yield return objects.Follows
                ? drift.Advise("Deploy the change to the primary cluster, from which this standby cluster replicates.")
                : drift.Run(Hapg("deploy"), "to apply the manifest");
        }
        foreach ((string what, string remedy) in objects.Fixed(Manifest))
            yield return Warning("object-immutable", DeclaredObjects.Name, what).Advise($"{remedy}.").Fails(DeclaredObjects.Name);
    }

    private IEnumerable<Finding> Of(DatabaseFacts database)
    {
        foreach (ConnectionUse use in database.Connections.Where(static u => u.IsFull || u.Used > NearLimit * u.Limit))
            yield return Of(use);
        foreach (SlotState slot in database.Slots.Where(static s => !s.Active))
            yield return Of(slot);
        foreach (string name in database.CollationMismatches)
            yield return Problem("collation", $"database {name}", "collation version mismatch, so text indexes may be corrupt")
                .Advise($"REINDEX the text indexes, then run ALTER DATABASE {name} REFRESH COLLATION VERSION.");
        (string library, string parameter) = (CommitModule.Library, CommitModule.Parameter);
        if (CommitModule.IsNeeded(Manifest) && !CommitModule.IsIn(database.Libraries, Manifest.Postgres.Version))
            yield return Warning("commit-module", "the leader", $"does not load the module {library}: {CommitModule.Risk}")
                .Advise(Manifest.Postgres.FindParameter(parameter) is null ? "" : $"Add {library} to postgres.parameters.{parameter}.")
                .Advise("Deploy a Patroni image that was built from this release.");
    }

    private static Finding Of(ConnectionUse use)
    {
        string uses = $"uses {use.Used} of {use.Limit} connections";
        if (use.Scope != "server")
            return Warning("connections", $"{use.Scope} {use.Name}", $"{uses} (its connection limit)")
                .Advise("At the limit, direct connections are rejected.")
                .Advise($"Close unused sessions, or raise the {use.Scope}'s connectionLimit.");
        uses += $" (max_connections), {use.Reserved} of which are reserved{(use.IsFull ? ", so applications cannot connect" : "")}";
        return new Finding("connections", use.IsFull ? Severity.Problem : Severity.Warning, "the leader", uses)
            .Advise("pg_stat_activity shows which roles hold them.")
            .Advise("Close unused sessions, move direct clients to the pooler, or raise max_connections (docs/sizing.md).");
    }

    private Finding Of(SlotState slot)
    {
        ByteSize wal = new(slot.RetainedBytes);
        Finding finding = Warning("slot-inactive", $"slot {slot.Name}", $"the slot is inactive and retains {wal} of WAL on the leader");
        if (Manifest.Patroni.Members.FirstOrDefault(m => m.SlotName == slot.Name) is { } member)
        {
            bool isFenced = MemberServices.Of(Manifest, State.Services).Any(m => m.Name == member.Name && m.IsFenced);
            return (finding with { Subject = member.Name })
                .As(FindingRole.Symptom)
                .Advise(isFenced ? MemberRules.Fenced : "Bring back the slot's member.");
        }
        return Manifest.Patroni.Slots.Any(s => s.Name == slot.Name)
            ? finding.Advise("If the slot is no longer needed, remove it from patroni.slots and deploy. Otherwise, Patroni recreates it.")
            : finding.Advise($"If the slot is no longer needed, drop it: SELECT pg_drop_replication_slot('{slot.Name}')");
    }
}
