namespace HAPostgres.Changes;

internal sealed class RepositoryEncryptionChangesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG9201", "Encryption changes for an existing backup repository");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        if (change.Deployed.Backup is not { } before || change.Wanted.Backup is not { } after || before.Encrypted == after.Encrypted)
            yield break;
        // By its place: another name or region is still the same repository.
        if (after.Repositories.FirstOrDefault(r => before.Repositories.Any(b => b.Place == r.Place)) is { } kept)
            yield return $"backup.encrypted changes from {Text(before)} to {Text(after)} for the existing repository {kept.Place}. "
                + "pgBackRest cannot change the encryption of a repository, so WAL archiving would fail. Use a new "
                + "directory, which starts with a full backup. The old repository remains readable";
    }

    private static string Text(BackupTopology backup) => backup.Encrypted ? "true" : "false";
}
