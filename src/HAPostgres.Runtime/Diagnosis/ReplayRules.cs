using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using static System.FormattableString;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>A replica must replay the WAL that it receives.</summary>
internal sealed class ReplayRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    public const string Blocked = "replay-blocked";
    public const string Paused = "replay-paused";

    private const string Effect = "Its readers see stale data, and a failover to it takes longer.";

    public override IEnumerable<Finding> Find()
    {
        foreach ((string member, MemberWork work) in State.Work.Known?.Values ?? [])
        {
            // MemberRules does not report this lag again.
            string lag = View?.Members.FirstOrDefault(m => m.Name == member)?.Lag is > 0 and var bytes
                ? $", with a lag of {bytes} bytes"
                : "";
            if (work.ReplayPaused)
                yield return Warning(Paused, member, $"WAL replay is paused{lag}")
                    .Advise(Effect)
                    .Advise("Patroni resumes it automatically, except in maintenance mode.")
                    .Advise(Resume(Deployed, member))
                    .Fails("lag");
            else if (work.Blockers() is [var oldest, .. var others] all)
            {
                string more = others.Length > 0 ? $" and {others.Length} more" : "";
                string terminate = $"SELECT {List(all.Select(static s => Invariant($"pg_terminate_backend({s.Pid})")))}";
                yield return Warning(Blocked, member, $"WAL replay is blocked by {oldest}{more}{lag}")
                    .Advise(Effect)
                    .Advise("PostgreSQL cancels the query after max_standby_streaming_delay.")
                    .Advise($"To end it sooner, run this on the member's host: {Psql(Deployed, member, terminate)}")
                    .Fails("lag");
            }
        }
    }

    public static string Resume(ClusterTopology topology, string member) =>
        $"To resume the replay, run this on the member's host: {Psql(topology, member, "SELECT pg_wal_replay_resume()")}";

    /// <summary>The proxies cannot select a member, and do not route to a replica that lags.</summary>
    private static string Psql(ClusterTopology topology, string member, string sql)
    {
        PostgresTopology postgres = topology.Postgres;
        string psql = Invariant($"psql -p {postgres.Port} -c \"{sql}\"");
        string command =
            postgres.Superuser == "postgres"
                ? psql
                : $"bash -c 'PGPASSWORD=$(</run/secrets/superuser_password) {psql} postgres {postgres.Superuser}'";
        return $"docker exec $(docker ps -qf 'name={topology.Name}_{member}[.]') {command}";
    }
}
