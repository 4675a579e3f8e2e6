namespace HAPostgres;

/// <summary>What a drawing of the cluster says beyond its manifest.</summary>
internal sealed record DrawnState
{
    /// <summary>The member to which writes go; null where nobody leads, or where that is not known.</summary>
    public string? Leader { get; init; }

    /// <summary>Members that receive WAL.</summary>
    public IReadOnlyCollection<string> Receiving { get; init; } = [];

    /// <summary>What is known of a service on a host; of the host itself with an empty name of the service.</summary>
    public IReadOnlyDictionary<(string Service, string Host), DrawnPart> Parts { get; init; } =
        new Dictionary<(string Service, string Host), DrawnPart>();

    /// <summary>Below the drawing.</summary>
    public string Caption { get; init; } = "";

    /// <summary>The cluster as its manifest wants it: the first member that may lead does.</summary>
    public static DrawnState Planned(ClusterTopology topology)
    {
        string? leader = topology.Patroni.Members.FirstOrDefault(static m => m.MayLead)?.Name;
        return new()
        {
            Leader = leader,
            Receiving = [.. topology.Patroni.Members.Select(static m => m.Name).Where(m => m != leader)],
            Caption = $"Shown with {leader} as the leader. The leader changes after a failover or switchover. ",
        };
    }
}

/// <summary>What a box says of the part that runs.</summary>
internal sealed record DrawnPart(string Text, DrawnLook Look);

internal enum DrawnLook
{
    Works,
    Leads,
    Fault,

    /// <summary>It could not be seen, so nothing is known.</summary>
    Unseen,
}
