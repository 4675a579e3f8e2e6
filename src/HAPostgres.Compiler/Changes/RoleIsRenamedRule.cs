namespace HAPostgres.Changes;

internal sealed class RoleIsRenamedRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG3203", "The superuser or the replication role is renamed");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        (string Setting, string Before, string Now)[] roles =
        [
            ("postgres.superuser", change.OldPostgres.Superuser, change.NewPostgres.Superuser),
            ("postgres.replicationUser", change.OldPostgres.ReplicationUser, change.NewPostgres.ReplicationUser),
        ];
        return roles
            .Where(static r => r.Before != r.Now)
            .Select(static r => new Violation(fix =>
                $"{r.Setting} changes from {r.Before} to {r.Now}, but this role is only created at bootstrap. Patroni would log in "
                + $"as a role that does not exist. {Restore(fix, r.Setting, r.Before)}"
            ));
    }
}
