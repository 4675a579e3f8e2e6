namespace HAPostgres.Rules;

internal sealed class ShortLogsRule : Rule
{
    /// <summary>A line of PostgreSQL, and one each of pooler and proxy.</summary>
    private static readonly ByteSize s_login = new(200);

    private static readonly ByteSize s_least = ByteSize.FromMegabytes(5),
        s_leastWithAudit = ByteSize.FromMegabytes(50);

    public override RuleDescriptor Descriptor { get; } = new("HAPG7045", "Logs are gone when they are needed", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        LoggingTopology logging = context.Topology.Logging;
        ByteSize kept = logging.MaxSize * logging.MaxFiles;
        bool audited = context.Topology.Postgres.Audit is not null;
        if (kept < (audited ? s_leastWithAudit : s_least))
            context.Report(
                Descriptor,
                $"each container keeps {logging.MaxFiles} x {logging.MaxSize} of logs"
                    + (logging.Logins ? $", in which every login leaves a line: {kept.Bytes / s_login.Bytes} of them fill it" : "")
                    + (audited ? ", and they hold the only copy of the audit trail" : "")
                    + ". After a failure its cause is no longer there. Write maxSize \"50MB\" and maxFiles 5, which are the defaults",
                "logging.maxSize",
                "logging.maxFiles"
            );
    }
}
