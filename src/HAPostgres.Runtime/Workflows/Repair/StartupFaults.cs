using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Reports the log messages of services that fail for a reason that no other fault explains.</summary>
internal static class StartupFaults
{
    public static IEnumerable<Fault> Find(Evidence evidence)
    {
        foreach ((string service, string error) in evidence.Errors.Where(e => !evidence.Serves(e.Key)))
            yield return evidence.View is { ServingLeader: not null, IsStandby: false } view && view.Replicas.Any(r => r.Name == service)
                ? new(service, $"the replica fails: {error}")
                {
                    Command = $"reinit {service}",
                    Note = "This replaces the replica's data with the leader's.",
                }
                : new(service, $"the service fails: {error}")
                {
                    Manual = $"Fix this error. 'logs {service}' shows its context.",
                    // The cause may be in the primary cluster, which the remaining checks read.
                    HasConsequences = evidence.Deployed.StandbyOf is null,
                };
        foreach (ServerAccess leader in evidence.Servers.Where(static s => s.CommitsWait))
            yield return new(leader.Name, "commits wait, because no synchronous replica is connected")
            {
                Manual = "Bring back a replica.",
                HasConsequences = false,
            };
        foreach (ServerAccess leader in evidence.Servers.Where(s => s.Primary && evidence.IsReadOnly(s)))
            yield return new(leader.Name, "default_transaction_read_only is on, so writes fail") { HasConsequences = false };
    }
}
