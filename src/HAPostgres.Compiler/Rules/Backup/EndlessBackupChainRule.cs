namespace HAPostgres.Rules;

internal sealed class EndlessBackupChainRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9106", "Backups and WAL expire never, or after years", RuleSeverity.Warning);

    /// <summary>A quarter of a year is usual where differential backups are taken between.</summary>
    private const int Usual = 100;

    public override void Check(RuleContext context)
    {
        if (context.Topology.Backup is not { } backup)
            return;
        if (backup.Full is null)
            context.Report(
                Descriptor,
                "after the first full backup there is no other: all later backups and WAL build on it for ever, and as retention deletes "
                    + "full backups with what builds on them, nothing is ever deleted and the repository fills its disk. State when full "
                    + "backups run, such as \"monthly\"",
                "backup.schedule.full"
            );
        // Only an expression that names months leaves more than one out.
        else if (backup.Full.Split(' ')[3] != "*" && BackupCalendar.DaysBetween(backup.Full) is > Usual and int days)
            context.Report(
                Descriptor,
                $"full backups are {(days >= 366 ? "a year or more" : $"up to {days} days")} apart: all later backups and WAL build on "
                    + $"the last one, and retention keeps {backup.KeepFull} of them with all of that. State when full backups run, such "
                    + "as \"monthly\"",
                "backup.schedule.full"
            );
    }
}
