namespace HAPostgres.Rules;

internal sealed class ShortRetentionRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG9112", "Backup retention is shorter than a day", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        // With a single one the time back is nothing at all, which is a rule of its own.
        if (context.Topology.Backup is not { Full: string full, KeepFull: > 1 and int kept, KeepDays: null })
            return;
        int daily = TimesADay(full);
        if (kept < daily)
            context.Report(
                Descriptor,
                $"with {daily} full backups a day and retention.full {kept}, the recovery window is at most {kept} x {24 * 60 / daily} "
                    + $"min = {kept * 24 * 60 / daily} min. Set retention.days, for example to 7, or take one full backup a day with "
                    + "incremental backups in between",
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
