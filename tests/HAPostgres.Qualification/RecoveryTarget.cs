namespace HAPostgres.Qualification;

/// <summary>A server time to restore to. On the ledger's clock, it is between the other two values.</summary>
internal sealed record RecoveryTarget(string Time, TimeSpan Earliest, TimeSpan Latest)
{
    /// <summary>Returns a target with acknowledged rows on both sides.</summary>
    public static async Task<RecoveryTarget> Now(LiveCluster cluster)
    {
        await cluster.Writer.WaitForRows(20);
        TimeSpan earliest = Ledger.Now;
        RecoveryTarget target = new(await cluster.Psql("postgres", "SELECT clock_timestamp()"), earliest, Ledger.Now);
        await cluster.Writer.WaitForRows(20);
        return target;
    }

    /// <summary>Makes the common check require the rows before the target, and reject those between the target and the restore.</summary>
    /// <param name="timeline">The last timeline before the restore.</param>
    public void ExpectRestored(Ledger ledger, int timeline) =>
        ledger.Revise(a =>
            a.Outcome != Outcome.Acknowledged || a.Timeline > timeline || a.Ended < Earliest ? a.Outcome
            : a.Begun > Latest ? Outcome.Refused
            : Outcome.Unknown
        );
}
