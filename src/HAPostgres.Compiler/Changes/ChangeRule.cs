namespace HAPostgres.Changes;

/// <summary>
/// One thing that must hold between what was deployed and what is to be. A subclass is one file: its descriptor and its check.
/// </summary>
internal abstract class ChangeRule
{
    public abstract RuleDescriptor Descriptor { get; }

    /// <summary>The option of <c>deploy</c> that permits the change.</summary>
    public virtual string? Permission => null;

    public abstract IEnumerable<Violation> Check(TopologyChange change);

    protected static RuleDescriptor Error(string id, string title) => new(id, title, RuleSeverity.Error);

    /// <summary>Not suppressible: a manifest lasts longer than a change.</summary>
    protected static RuleDescriptor Warning(string id, string title) => new(id, title, RuleSeverity.Warning) { Suppressible = false };

    /// <param name="deployed">Null if the deployed manifest omitted the setting.</param>
    /// <returns>An instruction to undo the change of a setting.</returns>
    protected static string Restore(Advice fix, string path, object? deployed) =>
        deployed is null ? fix.Remove(path, $"Remove {path}") : $"Restore {fix.Set(path, deployed)}";
}

/// <summary>From one topology to another.</summary>
internal sealed record TopologyChange(ClusterTopology Deployed, ClusterTopology Wanted)
{
    public PostgresTopology OldPostgres => Deployed.Postgres;

    public PostgresTopology NewPostgres => Wanted.Postgres;

    /// <summary>How many members of etcd stay what they are: name, host and data.</summary>
    public int EtcdMembersKept => Deployed.Etcd.Members.Intersect(Wanted.Etcd.Members).Count();

    public bool KeepsEtcdQuorum => EtcdMembersKept >= Deployed.Etcd.Quorum;
}
