namespace HAPostgres.Resolving;

/// <summary>The default number of connections for one client address.</summary>
internal static class SourceLimits
{
    /// <summary>A full pool of an application, with room for cancel requests and tools.</summary>
    private const int OneApplication = ClientPools.Usual + 10;

    /// <summary>Half of the capacity. If one application needs more, it gets up to all but a seventh.</summary>
    public static int Of(int capacity) =>
        Math.Max(1, Math.Max(capacity / 2, Math.Min(OneApplication, capacity - Math.Max(1, capacity / 7))));
}
