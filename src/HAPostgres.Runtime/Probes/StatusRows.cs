namespace HAPostgres.Runtime.Status;

/// <summary>A row of PgBouncer's SHOW POOLS, on one host.</summary>
public sealed record PoolStatus(
    string Host,
    string Database,
    string User,
    string Active,
    string Waiting,
    string ServersActive,
    string ServersIdle,
    string MaxWait,
    string Mode
);

public sealed record ConnectionStatus(string Endpoint, bool Works, double? Milliseconds, string Detail);

/// <param name="CpuPercent">Of one processor, usually between the last two health checks.</param>
public sealed record ContainerUse(string Node, string Service, double? CpuPercent, string Memory, string MemoryLimit);
