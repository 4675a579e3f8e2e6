using System.Collections.Immutable;

namespace HAPostgres.InMemory;

/// <summary>What an etcd member has stored.</summary>
/// <param name="Index">Grows with time, because Patroni writes in every loop.</param>
/// <param name="Removed">The IDs of former members.</param>
internal sealed record EtcdLog(int Term, long Index, ImmutableList<EtcdLog.Member> Members, ImmutableHashSet<ulong> Removed)
{
    public RecordKeys Keys { get; init; } = new();

    public (int, long) Progress => (Term, Index);

    public EtcdLog With(ulong id, Func<Member, Member> change) =>
        this with
        {
            Members = Members.ConvertAll(m => m.Id == id ? change(m) : m),
        };

    public EtcdLog Without(Func<Member, bool> leaves) =>
        this with
        {
            Members = [.. Members.Where(m => !leaves(m))],
            Removed = Removed.Union(Members.Where(leaves).Select(static m => m.Id)),
        };

    /// <param name="Name">Empty until the member has started.</param>
    /// <param name="StoredAsLearner">etcd 3.5.16 does not write a promotion to its database.</param>
    internal sealed record Member(ulong Id, string Name, string[] PeerUrls, bool Votes = true, bool StoredAsLearner = false)
    {
        public string PeerUrl => PeerUrls[0];
    }
}

/// <param name="Id">The member that the data belongs to.</param>
/// <param name="IsCopy">Whether it was restored file by file, which the entrypoint detects.</param>
internal sealed record EtcdVolume(ulong Id, EtcdLog Log, bool IsCopy = false)
{
    /// <summary>The number of entries that the database contains, although a forced quorum has cut them from the log.</summary>
    public int Surplus { get; init; }

    /// <summary>Whether a new member receives the database instead of the log, because the log starts at a Raft snapshot.</summary>
    public bool HasSnapshot { get; init; }
}
