namespace HAPostgres.Runtime.Etcd;

/// <summary>Patroni's key 'sync'. Each acknowledged commit is on the leader, and on at least <see cref="Copies"/> of the voters.</summary>
/// <param name="Leader">The member that was promoted last.</param>
internal sealed record Voters(string Leader, string[] Names, int Copies)
{
    /// <summary>Whether each acknowledged commit is on at least one of the members.</summary>
    public bool AreRepresentedBy(IReadOnlyCollection<string> members) => members.Contains(Leader) || Missing(members) <= 0;

    /// <summary>The members that can complete those that are present, such as "patroni-b or the former leader patroni-a".</summary>
    public string Awaited(IReadOnlyCollection<string> present)
    {
        string[] absent = [.. Names.Except(present)];
        string leader = $"the former leader {Leader}";
        return Copies == 0 ? leader
            : Missing(present) == 1 ? $"{string.Join(" or ", absent)} or {leader}"
            : $"{Missing(present)} of {string.Join(", ", absent)}, or {leader}";
    }

    private int Missing(IReadOnlyCollection<string> present) => Names.Except(present).Count() - Copies + 1;
}
