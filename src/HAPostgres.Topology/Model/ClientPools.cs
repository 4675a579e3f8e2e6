namespace HAPostgres;

/// <summary>The connection pools of applications.</summary>
internal static class ClientPools
{
    /// <summary>The default of Npgsql's <c>Maximum Pool Size</c>, and of <c>max_connections</c> on a single server.</summary>
    public const int Usual = 100;

    /// <summary>If a limit is below the usual size, an application gets half of it, so that a second instance can connect too.</summary>
    public static int SizeFor(int limit) => limit >= Usual ? Usual : Math.Max(1, limit / 2);
}
