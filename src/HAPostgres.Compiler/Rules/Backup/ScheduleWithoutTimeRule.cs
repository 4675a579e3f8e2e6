namespace HAPostgres.Rules;

internal sealed class ScheduleWithoutTimeRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG9117", "A backup schedule never runs", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        if (context.Topology.Backup is not { } backup)
            return;
        Check(backup.Full, "backup.schedule.full");
        Check(backup.Differential, "backup.schedule.differential");
        Check(backup.Incremental, "backup.schedule.incremental");
        Check(backup.Verify, "backup.verify");

        void Check(string? cron, string path)
        {
            if (cron is not null && FaultOf(cron) is { } fault)
                context.Report(Descriptor, $"{fault}. With this schedule, the repository service would take no backups", path);
        }
    }

    private static string? FaultOf(string cron)
    {
        string[] fields = cron.Split(' ');
        if (cron.Contains('-') && fields.Select(CronField.Reversed).FirstOrDefault(static r => r is not null) is { } reversed)
            return $"range \"{reversed}\" in \"{cron}\" is reversed. Use two ranges, such as \"22-23,0-2\" for 22 to 2";
        (string days, string months) = (fields[2], fields[3]);
        // In a leap year. The day of the week does not help: the day of the month has to come, too.
        bool comes =
            days == "*"
            || Enumerable
                .Range(1, 12)
                .Where(m => CronField.Names(months, m, 1))
                .Any(m => Enumerable.Range(1, DateTime.DaysInMonth(2024, m)).Any(d => CronField.Names(days, d, 1)));
        return comes ? null : $"the day in \"{cron}\" does not exist in any of the selected months. Choose another day or month";
    }
}
