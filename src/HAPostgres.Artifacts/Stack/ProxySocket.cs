namespace HAPostgres.Artifacts.Stack;

/// <summary>The Unix sockets of a host's proxy, which the pooler of the same host uses.</summary>
internal static class ProxySocket
{
    public const string Directory = "/run/hapg";

    /// <summary>The number in the name of the read pools' socket. No port is opened.</summary>
    public const int ReplicasPort = 5001;

    /// <summary>Where a pooler reads which member leads.</summary>
    public const string State = $"{Directory}/state.sock";

    /// <summary>The name that PostgreSQL's clients derive from the directory and the port.</summary>
    public static string ReplicasPath => $"{Directory}/.s.PGSQL.{ReplicasPort}";
}
