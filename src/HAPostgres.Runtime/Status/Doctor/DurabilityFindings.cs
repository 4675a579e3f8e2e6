using HAPostgres.Parameters;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Reports a leader that can acknowledge a commit before it is replicated.</summary>
internal static class DurabilityFindings
{
    public static IEnumerable<Finding> Of(ClusterTopology topology, ClusterState cluster)
    {
        if (CommitModule.IsNeeded(topology) && cluster.Database.IsSeen(out DatabaseFacts? database, out _) && database.LacksCommitModule)
            yield return Finding.Warning(
                "the leader",
                $"does not load the module {CommitModule.Library}: {CommitModule.Risk}",
                topology.Postgres.FindParameter(CommitModule.Parameter) is null
                    ? "Deploy a Patroni image that was built from this release."
                    : $"Add {CommitModule.Library} to postgres.parameters.{CommitModule.Parameter}, and deploy a Patroni image that "
                        + "was built from this release."
            );
    }
}
