using HAPostgres.Runtime.Membership;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Rollout;

public sealed record DeployOptions
{
    /// <summary>Whether services that hold data are removed when they left the manifest. Their data stays.</summary>
    public bool RemoveMembers { get; init; }

    /// <summary>Whether to change a cluster whose last deployment cannot be read, and so cannot be compared with the manifest.</summary>
    public bool Unchecked { get; init; }

    /// <summary>Whether the data of members that leave is deleted.</summary>
    public DataDeletion Data { get; init; } = new(false, []);

    /// <summary>Whether roles and databases are dropped that left the manifest.</summary>
    public bool Drop { get; init; }

    /// <summary>Whether to return to the stack before, instead of applying the rendered one.</summary>
    public bool Rollback { get; init; }

    /// <summary>Whether to make a major upgrade or an import permanent. <see cref="Data"/> must have the cluster's name as typed.</summary>
    public bool Finish { get; init; }

    /// <summary>
    /// Whether a restore follows, which replaces all data. The deployment then repairs nothing and creates no role or database.
    /// </summary>
    internal bool PrecedesRestore { get; init; }

    internal bool Permits(Blocker blocker) =>
        blocker.Flag switch
        {
            "--remove-members" => RemoveMembers,
            Blocker.Unchecked => Unchecked,
            _ => false,
        };
}
