namespace HAPostgres.Rules;

internal sealed class PlainRemoteRepositoryRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG9113", "Backups leave the swarm unencrypted", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        if (
            context.Topology.Backup is { Encrypted: false } backup
            && backup.Repositories.FirstOrDefault(static r => r.IsRemote) is { } remote
        )
            context.Report(
                Descriptor,
                $"backup.encrypted is false, and the repository {remote.Place} is away from the swarm: whoever reads it there, or a copy "
                    + "of it, has every row of the database. Remove \"encrypted\"; or suppress the rule, with what protects the repository",
                "backup.encrypted"
            );
    }
}
