namespace HAPostgres;

/// <summary>The service that gives Prometheus the metrics of a host's pooler and of every member: one beside each proxy.</summary>
public sealed record MonitoringTopology
{
    public required string Image { get; init; }

    public required ResourceTopology Resources { get; init; }

    /// <summary>Where people read what to do about an alert; null where no alert has a link.</summary>
    public string? AlertPage { get; init; }

    /// <summary>Null where Prometheus runs elsewhere.</summary>
    public PrometheusTopology? Prometheus { get; init; }

    /// <summary>The program as a service, on each manager that has a proxy; null where the stack has none.</summary>
    public ServiceTopology? StatusPage { get; init; }

    /// <summary>The service that reads the swarm for <see cref="StatusPage"/>; null if there is no status page.</summary>
    public ServiceTopology? StatusCollector { get; init; }
}

/// <summary>A service that keeps nothing.</summary>
public sealed record ServiceTopology
{
    public required string Image { get; init; }

    public required ResourceTopology Resources { get; init; }
}

/// <summary>Prometheus and Alertmanager, as one service of the stack.</summary>
public sealed record PrometheusTopology
{
    /// <summary>Inside the backend network, where the proxies reach Prometheus.</summary>
    public const int Port = 9090;

    /// <summary>As <see cref="Port"/>, Alertmanager.</summary>
    public const int AlertmanagerPort = 9093;

    public required string Image { get; init; }

    public required string Host { get; init; }

    /// <summary>The directory on the host, bound to /var/lib/prometheus.</summary>
    public required string Directory { get; init; }

    /// <summary>How long metrics are kept, where <see cref="MaxSize"/> has room for them.</summary>
    public required Duration Retention { get; init; }

    public required ByteSize MaxSize { get; init; }

    public required ResourceTopology Resources { get; init; }

    /// <summary>On the same host; null where it runs elsewhere.</summary>
    public ServiceTopology? Grafana { get; init; }
}
