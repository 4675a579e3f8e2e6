using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using static System.FormattableString;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>A replica must replay the WAL that it receives.</summary>
internal sealed class ReplayRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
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
                yield return Warning("replay-paused", member, $"WAL replay is paused{lag}")
                    .Advise(Effect)
                    .Advise("Patroni resumes it automatically, except in maintenance mode.")
                    .Advise(Resume(Deployed, member))
                    .Fails("lag");
            else if (work.Blockers() is [var oldest, .. var others] all)
            {
                string more = others.Length > 0 ? $" and {others.Length} more" : "";
                string terminate = $"SELECT {List(all.Select(static s => Invariant($"pg_terminate_backend({s.Pid})")))}";
                yield return Warning("replay-blocked", member, $"WAL replay is blocked by {oldest}{more}{lag}")
                    .Advise(Effect)
                    .Advise("PostgreSQL cancels the query after max_standby_streaming_delay.")
                    .Advise(MemberShell.Advice(Deployed, member, "To end it sooner", terminate))
                    .Fails("lag");
            }
        }
    }

    public static string Resume(ClusterTopology deployed, string member) =>
        MemberShell.Advice(deployed, member, "To resume the replay", "SELECT pg_wal_replay_resume()");
}
