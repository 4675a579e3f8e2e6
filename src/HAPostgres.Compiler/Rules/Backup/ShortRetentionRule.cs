namespace HAPostgres.Rules;

internal sealed class ShortRetentionRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG9112", "Backups reach back less than a day", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        // With a single one the time back is nothing at all, which is a rule of its own.
        if (context.Topology.Backup is not { Full: string full, KeepFull: > 1 and int kept, KeepDays: null })
            return;
        int daily = TimesADay(full);
        if (kept < daily)
            context.Report(
                Descriptor,
                $"{daily} full backups a day and retention.full {kept}: each new one deletes the oldest, so the cluster can be restored to "
                    + $"{kept} x {24 * 60 / daily} min = {kept * 24 * 60 / daily} min ago at the most, and a mistake of yesterday cannot "
                    + "be undone. State retention.days, such as 7, or take full backups daily and incremental ones between them",
                "backup.retention.full",
                "backup.schedule.full"
            );
    }

    /// <returns>0 where they do not run every day: those that are kept reach back over the days in between.</returns>
    private static int TimesADay(string cron)
    {
        string[] fields = cron.Split(' ');
        return fields.Skip(2).All(static f => f == "*") ? Values(fields[0], 60) * Values(fields[1], 24) : 0;
    }

    /// <summary>How many numbers below the limit a field of a cron expression names.</summary>
    private static int Values(string field, int limit) => Enumerable.Range(0, limit).Count(n => CronField.Names(field, n));
}
