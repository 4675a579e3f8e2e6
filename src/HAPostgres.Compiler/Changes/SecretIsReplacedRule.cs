namespace HAPostgres.Changes;

internal sealed class SecretIsReplacedRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG8201", "A password or CA secret of a running cluster is replaced");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        Dictionary<string, string> before = change.Deployed.Secrets.ToDictionary(static s => s.Key, static s => s.Name);
        // Credentials of a bucket or a server are changed there, and then here.
        List<SecretFile> replaced =
        [
            .. change.Wanted.Secrets.Where(s => !s.Given && before.TryGetValue(s.Key, out string? name) && name != s.Name),
        ];
        List<SecretFile> passphrase = [.. replaced.Where(static s => s.Key == "backup_passphrase")];
        if (passphrase.Count > 0)
        {
            yield return $"{Named(passphrase, before)}. The passphrase of a repository cannot change. With a different passphrase, "
                + "WAL archiving fails and backups cannot be read. Revert the secret name or secrets.version";
        }
        List<SecretFile> passwords = [.. replaced.Where(static s => s.Kind == SecretKind.Password).Except(passphrase)];
        if (passwords.Count > 0)
        {
            yield return $"{Named(passwords, before)}. Replacing a secret does not change the password in PostgreSQL. If the value "
                + "differs, replicas, PgBouncer and hapg can no longer log in. Revert the secret name or secrets.version, "
                + "and run 'secrets rotate', which requires no manifest change";
        }
        List<SecretFile> authority = [.. replaced.Where(static s => s.Key == "ca.crt")];
        if (authority.Count > 0)
        {
            yield return $"{Named(authority, before)}. Members that have not restarted yet would not trust the new CA, so "
                + "connections between members would fail during the update. Revert the secret name or secrets.version, "
                + "and run 'certs rotate-ca' (docs/certificates.md)";
        }
    }

    private static string Named(List<SecretFile> secrets, Dictionary<string, string> before)
    {
        string first = $"{secrets[0].Key} changes from the secret {before[secrets[0].Key]} to {secrets[0].Name}";
        return secrets.Count == 1 ? first : $"{first} (also changed: {string.Join(", ", secrets.Skip(1).Select(static s => s.Key))})";
    }
}
