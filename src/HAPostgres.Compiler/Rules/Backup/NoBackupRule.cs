namespace HAPostgres.Rules;

internal sealed class NoBackupRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG9104", "The cluster has no backup", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        if (context.Topology.Backup is null && context.Manifest.Backup.Repositories is null)
            context.Report(
                Descriptor,
                "the cluster has no backup. Replication does not protect against a dropped table or the loss of all members. Add a "
                    + "repository: \"backup\": { \"repositories\": [{ \"host\": \"…\" }] } (see docs/backup.md). If you have another "
                    + "way to recover the data, suppress this rule",
                "backup"
            );
    }
}
