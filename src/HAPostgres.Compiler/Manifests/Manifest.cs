namespace HAPostgres.Manifests;

/// <summary>What the user wrote, with the documented defaults in the gaps. What must be derived is still null here.</summary>
internal sealed class Manifest
{
    [Setting(
        "The name of the cluster and of its Swarm stack.",
        Required = true,
        Pattern = NamePatterns.ClusterName,
        PatternText = NamePatterns.ClusterNameText
    )]
    public string? Name { get; set; }

    [Setting("The machines that run the cluster. Each entry is a host name or an object.", Required = true)]
    public List<HostSettings> Hosts { get; set; } = [];

    [Setting(
        "A name for the swarm that runs the cluster. It is used only to compare manifests in one project: clusters in different swarms "
            + "cannot conflict over hosts, ports, labels, networks or secrets.",
        Default = "default",
        Pattern = NamePatterns.HostName,
        PatternText = NamePatterns.HostNameText
    )]
    public string Swarm { get; set; } = "";

    [Setting(
        "The prefix of the Swarm node labels. Distinct prefixes allow several clusters to share a swarm.",
        Derived = "the cluster name followed by a dot",
        Pattern = NamePatterns.LabelPrefix,
        PatternText = NamePatterns.LabelPrefixText
    )]
    public string? LabelPrefix { get; set; }

    [Setting("PostgreSQL settings, roles and databases.")]
    public PostgresSettings Postgres { get; set; } = new();

    [Setting("Settings for Patroni, which manages PostgreSQL and performs automatic failover.")]
    public PatroniSettings Patroni { get; set; } = new();

    [Setting("Settings for etcd, which stores the leader lock.")]
    public EtcdSettings Etcd { get; set; } = new();

    [Setting("Settings for PgBouncer, the connection pooler.")]
    public PgBouncerSettings PgBouncer { get; set; } = new();

    [Setting("Settings for HAProxy, which routes connections to the leader and the replicas.")]
    public HAProxySettings HAProxy { get; set; } = new();

    [Setting("The overlay networks.")]
    public NetworkSettings Networks { get; set; } = new();

    [Setting("The registry and tag of the container images.")]
    public ImageSettings Images { get; set; } = new();

    [Setting("The names of the Swarm secrets for passwords and keys. The manifest never contains their values.")]
    public SecretSettings Secrets { get; set; } = new();

    [Setting("Settings for the TLS certificates that the cluster's CA issues.")]
    public CertificateSettings Certificates { get; set; } = new();

    [Setting("Backups and WAL archiving for point-in-time recovery (PITR).")]
    public BackupSettings Backup { get; set; } = new();

    [Setting(
        "Configures a standby cluster, which replicates an entire primary cluster until it is promoted, for example in another data "
            + "center."
    )]
    public StandbySettings StandbyOf { get; set; } = new();

    [Setting("Imports databases from another PostgreSQL server (docs/importing.md).")]
    public ImportSettings ImportFrom { get; set; } = new();

    [Setting("Prometheus metrics and alerts.")]
    public MonitoringSettings Monitoring { get; set; } = new();

    [Setting("Settings for the container logs, which use Docker's json-file driver.")]
    public LoggingSettings Logging { get; set; } = new();

    [Setting("Recovery objectives (RTO and RPO). The compiler checks the settings against them.")]
    public ObjectiveSettings Objectives { get; set; } = new();

    [Setting("The rules to suppress for this cluster.", Derived = "none")]
    public List<SuppressionSettings> Suppress { get; set; } = [];
}

[Shorthand(nameof(Name))]
internal sealed class HostSettings
{
    [Setting(
        "The host name. If the Swarm node has a different name, map it with `hapg setup --map`.",
        Required = true,
        Pattern = NamePatterns.HostName,
        PatternText = NamePatterns.HostNameText
    )]
    public string? Name { get; set; }

    [Setting(
        "The host's physical memory. The compiler derives default sizes from it and checks that the services' memory limits fit.",
        Min = "1GB",
        Max = "64TB"
    )]
    public ByteSize? Memory { get; set; }

    [Setting("The number of CPUs.", Min = "0.5", Max = "1024")]
    public decimal? Cpus { get; set; }

    [Setting(
        "The size of the disk that holds the data directory. WAL size limits are derived from it and checked against it.",
        Min = "1GB",
        Max = "1024TB"
    )]
    public ByteSize? Disk { get; set; }

    [Setting("The host's failure domain, such as a rack, a room or a power supply.")]
    public string? FailureDomain { get; set; }
}

internal sealed class ResourceSettings
{
    [Setting("Limits that the kernel enforces.")]
    public ResourceAmounts Limits { get; set; } = new();

    [Setting("Resources that the Swarm scheduler reserves.")]
    public ResourceAmounts Reservations { get; set; } = new();
}

internal sealed class ResourceAmounts
{
    [Setting("The number of CPUs.", Min = "0.05", Max = "1024")]
    public decimal? Cpus { get; set; }

    [Setting("The amount of memory.", Min = "16MB", Max = "64TB")]
    public ByteSize? Memory { get; set; }
}

internal sealed class ImageSettings
{
    [Setting(
        "The registry for the HAPostgres images, with an optional port and path. If it is not set, the images must be present on every "
            + "host. For Docker Hub, use docker.io/ACCOUNT.",
        Pattern = NamePatterns.Registry,
        PatternText = NamePatterns.RegistryText
    )]
    public string? Registry { get; set; }

    [Setting(
        "The tag of the HAPostgres images. If it is not set, each tag is derived from the image's sources, so a changed image is rolled "
            + "out automatically.",
        Derived = "derived from each image's sources",
        Pattern = NamePatterns.Tag,
        PatternText = NamePatterns.TagText
    )]
    public string? Tag { get; set; }

    [Setting(
        "The source of the PostgreSQL packages: Debian, or the PostgreSQL project's apt repository (PGDG), which provides versions 15 to "
            + "18 for Debian 13.",
        Default = "debian"
    )]
    public PackageSource PackageSource { get; set; }
}

internal sealed class SecretSettings
{
    [Setting(
        "The version suffix of all secret names. Change it if the swarm still has the secrets of a previous cluster with the same name. "
            + "It cannot change for a running cluster (HAPG8201). To change passwords, use `hapg secrets rotate`.",
        Default = "1",
        Min = "1",
        Max = "999999"
    )]
    public int Version { get; set; }

    [Setting(
        "Custom Swarm secret names, keyed by purpose, such as { \"superuser_password\": \"vault-pg-superuser\" }. Use this for existing "
            + "secrets or replacement certificates (docs/certificates.md)."
    )]
    public Dictionary<string, string> Names { get; set; } = [];
}

internal sealed class CertificateSettings
{
    [Setting(
        "Additional DNS names or IPv4 addresses that clients connect to, such as those of a load balancer. They are added to the "
            + "certificates of PostgreSQL, PgBouncer and HAProxy. After a change, `hapg deploy` reissues these certificates.",
        Pattern = "(" + NamePatterns.DnsName + "|" + NamePatterns.IPv4Address + ")",
        PatternText = "a DNS name or an IPv4 address, without a wildcard or a port"
    )]
    public List<string>? ExtraNames { get; set; }
}

internal sealed class LoggingSettings
{
    [Setting("The size at which a container's log file is rotated.", Default = "50MB", Min = "1MB", Max = "1TB")]
    public ByteSize MaxSize { get; set; }

    [Setting("How many log files each container keeps.", Default = "5", Min = "1", Max = "100")]
    public int MaxFiles { get; set; }

    [Setting(
        "Whether PostgreSQL, PgBouncer and HAProxy log every login. Together, their logs show the role, database and client address.",
        Default = "true"
    )]
    public bool Logins { get; set; }
}

internal sealed class MonitoringSettings
{
    [Setting(
        "Whether to serve Prometheus metrics for all components under /metrics on haproxy.statsPort. The build then also renders a "
            + "Prometheus configuration and alert rules (docs/monitoring.md).",
        Derived = "true if prometheus or statusPage is set, otherwise false"
    )]
    public bool? Enabled { get; set; }

    [Setting(
        "The URL at which you publish the rendered monitoring/alerts.md, such as a Git server or wiki. Each alert links to its entry "
            + "with the runbook_url annotation.",
        Pattern = "https?://[^\\s\"'<>#]+",
        PatternText = "an https:// or http:// URL without a fragment (#)"
    )]
    public string? AlertPage { get; set; }

    [Setting("Runs Prometheus and Alertmanager in the stack. A string value specifies their host.")]
    public PrometheusSettings Prometheus { get; set; } = new();

    [Setting(
        "Whether each manager with a proxy serves the status page at /status/ on haproxy.statsPort. This also enables drift and "
            + "deployment metrics. The collector service mounts its host's Docker socket (docs/security.md).",
        Default = "false"
    )]
    public bool StatusPage { get; set; }
}

[Shorthand(nameof(Host))]
internal sealed class PrometheusSettings
{
    [Setting(
        "The host that runs Prometheus and Alertmanager. Metrics are stored in /var/lib/prometheus. If this host fails, no alerts are "
            + "sent.",
        Required = true
    )]
    public string? Host { get; set; }

    [Setting("How long metrics are kept.", Default = "15d", Min = "1d", Max = "3650d")]
    public Duration Retention { get; set; }

    [Setting(
        "The maximum disk space for metrics. Above this size, the oldest data is deleted before its retention period expires.",
        Derived = "10% of the host's disk, at most 5GB",
        Min = "512MB",
        Max = "64TB"
    )]
    public ByteSize? MaxSize { get; set; }

    [Setting(
        "The Grafana image to run on the Prometheus host. Grafana serves the cluster's dashboards at /grafana/ on haproxy.statsPort.",
        Pattern = NamePatterns.Image,
        PatternText = "an image reference, such as \"grafana/grafana:12.2.0\""
    )]
    public string? Grafana { get; set; }
}

internal sealed class SuppressionSettings
{
    [Setting(
        "The rule ID. Any warning can be suppressed. An error can be suppressed only if its rule page allows it.",
        Required = true,
        Pattern = "HAPG[0-9]{4}",
        PatternText = "a rule ID, such as \"HAPG1009\""
    )]
    public string? Rule { get; set; }

    [Setting(
        "The reason why the rule does not apply to this cluster.",
        Required = true,
        Pattern = "[\\s\\S]*\\S[\\s\\S]*",
        PatternText = "a non-blank explanation"
    )]
    public string? Reason { get; set; }
}

internal sealed class ObjectiveSettings
{
    [Setting(
        "The recovery time objective (RTO): the maximum write downtime through PgBouncer after a single failure, such as a host failure, "
            + "crash or network partition. The build fails if the settings cannot meet it.",
        Min = "1s"
    )]
    public Duration? RecoveryTime { get; set; }

    [Setting(
        "The recovery point objective (RPO) if all members are lost: the maximum age of the newest archived transaction. If backups are "
            + "configured, PostgreSQL switches WAL files at this interval (archive_timeout).",
        Default = "1min",
        Min = "10s",
        Max = "1d"
    )]
    public Duration RecoveryPoint { get; set; }

    [Setting(
        "The maximum time to restore the newest backup and replay all WAL. Each backup verification times a restore next to the "
            + "repository, and `hapg doctor` compares the result with this value.",
        Min = "1s"
    )]
    public Duration? RestoreTime { get; set; }

    [Setting(
        "Whether the loss of a host may lose acknowledged transactions. With none, commits wait while no replica can confirm them.",
        Default = "none"
    )]
    public DataLossObjective DataLoss { get; set; }
}
