namespace HAPostgres.Manifests;

/// <summary>What the user wrote, with the documented defaults in the gaps. What must be derived is still null here.</summary>
internal sealed class Manifest
{
    [Setting(
        "The cluster's name; also the name of its Swarm stack.",
        Required = true,
        Pattern = NamePatterns.ClusterName,
        PatternText = NamePatterns.ClusterNameText
    )]
    public string? Name { get; set; }

    [Setting("The machines that carry the cluster. A plain name stands for a host of which nothing else is known.", Required = true)]
    public List<HostSettings> Hosts { get; set; } = [];

    [Setting(
        "The swarm that the cluster runs in. Only a name, to tell manifests of one project apart: clusters of different swarms share no "
            + "hosts, ports, labels, networks or secrets.",
        Default = "default",
        Pattern = NamePatterns.HostName,
        PatternText = NamePatterns.HostNameText
    )]
    public string Swarm { get; set; } = "";

    [Setting(
        "What the labels on Swarm nodes start with, so that several clusters can share a swarm.",
        Derived = "the cluster's name and a dot",
        Pattern = NamePatterns.LabelPrefix,
        PatternText = NamePatterns.LabelPrefixText
    )]
    public string? LabelPrefix { get; set; }

    [Setting("PostgreSQL itself.")]
    public PostgresSettings Postgres { get; set; } = new();

    [Setting("Patroni, which runs PostgreSQL and fails over.")]
    public PatroniSettings Patroni { get; set; } = new();

    [Setting("etcd, in which Patroni keeps the leader's lock.")]
    public EtcdSettings Etcd { get; set; } = new();

    [Setting("The connection pool in front of the leader.")]
    public PgBouncerSettings PgBouncer { get; set; } = new();

    [Setting("The proxy that follows the leader.")]
    public HAProxySettings HAProxy { get; set; } = new();

    [Setting("The overlay networks.")]
    public NetworkSettings Networks { get; set; } = new();

    [Setting("Where images come from.")]
    public ImageSettings Images { get; set; } = new();

    [Setting("Names of the Swarm secrets that hold passwords and keys. Never the values.")]
    public SecretSettings Secrets { get; set; } = new();

    [Setting("Backups, and the archive of WAL that restores the cluster to any time between them.")]
    public BackupSettings Backup { get; set; } = new();

    [Setting("Another cluster that this one follows until it is promoted: a copy of all of it, such as in another data centre.")]
    public StandbySettings StandbyOf { get; set; } = new();

    [Setting("Metrics for Prometheus, and its alerts.")]
    public MonitoringSettings Monitoring { get; set; } = new();

    [Setting("The containers' json-file logs.")]
    public LoggingSettings Logging { get; set; } = new();

    [Setting("Recovery objectives; the compiler checks the settings against them.")]
    public ObjectiveSettings Objectives { get; set; } = new();

    [Setting("Rules that this cluster breaks knowingly.", Derived = "none")]
    public List<SuppressionSettings> Suppress { get; set; } = [];
}

[Shorthand(nameof(Name))]
internal sealed class HostSettings
{
    [Setting(
        "The host's name; where the Swarm node has another, setup maps it.",
        Required = true,
        Pattern = NamePatterns.HostName,
        PatternText = NamePatterns.HostNameText
    )]
    public string? Name { get; set; }

    [Setting(
        "Physical memory. Sizes are derived from it, and the limits of all that is placed here are checked against it.",
        Min = "1GB",
        Max = "64TB"
    )]
    public ByteSize? Memory { get; set; }

    [Setting("Processors.", Min = "0.5", Max = "1024")]
    public decimal? Cpus { get; set; }

    [Setting(
        "Size of the disk that holds the data directory. The sizes of WAL are derived from it and checked against it.",
        Min = "1GB",
        Max = "1024TB"
    )]
    public ByteSize? Disk { get; set; }

    [Setting("What fails together with this host: a rack, a room, a power feed.")]
    public string? FailureDomain { get; set; }
}

internal sealed class ResourceSettings
{
    [Setting("Limits that the kernel enforces.")]
    public ResourceAmounts Limits { get; set; } = new();

    [Setting("What the scheduler keeps free.")]
    public ResourceAmounts Reservations { get; set; } = new();
}

internal sealed class ResourceAmounts
{
    [Setting("Processors.", Min = "0.05", Max = "1024")]
    public decimal? Cpus { get; set; }

    [Setting("Memory.", Min = "16MB", Max = "64TB")]
    public ByteSize? Memory { get; set; }
}

internal sealed class ImageSettings
{
    [Setting(
        "The registry, with its port and path, that the project's own images are pushed to and pulled from. Without one every host must "
            + "have them.",
        Pattern = NamePatterns.Registry,
        PatternText = NamePatterns.RegistryText
    )]
    public string? Registry { get; set; }

    [Setting(
        "The tag of the project's own images. Without it each image is named by what it is made of, so that a changed one is rolled out.",
        Derived = "what each image is made of",
        Pattern = NamePatterns.Tag,
        PatternText = NamePatterns.TagText
    )]
    public string? Tag { get; set; }
}

internal sealed class SecretSettings
{
    [Setting(
        "The version at the end of every secret's name, for a swarm that still has the secrets of an earlier cluster of this name. "
            + "It rotates nothing: a running cluster keeps its version, and another one is refused (HAPG8201). `secrets rotate` changes "
            + "passwords.",
        Default = "1",
        Min = "1",
        Max = "999999"
    )]
    public int Version { get; set; }

    [Setting(
        "Names of Swarm secrets of your own, or of new certificates (docs/certificates.md), by what they hold: "
            + "{ \"superuser_password\": \"vault-pg-superuser\" }."
    )]
    public Dictionary<string, string> Names { get; set; } = [];
}

internal sealed class LoggingSettings
{
    [Setting("The size at which a container's log file is rotated.", Default = "50MB", Min = "1MB", Max = "1TB")]
    public ByteSize MaxSize { get; set; }

    [Setting("How many log files each container keeps.", Default = "5", Min = "1", Max = "100")]
    public int MaxFiles { get; set; }

    [Setting(
        "Whether every login leaves a line in the logs: role, database and address, in PostgreSQL, PgBouncer and HAProxy.",
        Default = "true"
    )]
    public bool Logins { get; set; }
}

internal sealed class MonitoringSettings
{
    [Setting(
        "Whether Prometheus gets metrics of every component, at /metrics of haproxy.statsPort, and the build renders its configuration and "
            + "alerts (docs/monitoring.md).",
        Derived = "false; true with prometheus or statusPage"
    )]
    public bool? Enabled { get; set; }

    [Setting(
        "The address at which you show the rendered monitoring/alerts.md, such as in a forge or a wiki: each alert has a link to its entry "
            + "there (runbook_url).",
        Pattern = "https?://[^\\s\"'<>#]+",
        PatternText = "an address that begins with https:// or http://, without a # in it"
    )]
    public string? AlertPage { get; set; }

    [Setting("Prometheus and Alertmanager as a service of the stack. A plain name stands for the host that runs them.")]
    public PrometheusSettings Prometheus { get; set; } = new();

    [Setting(
        "Whether each manager with a proxy serves the status page, at /status/ of haproxy.statsPort, and gives metrics of drift and of the "
            + "last deployment. That service has the Docker socket of its host (docs/security.md).",
        Default = "false"
    )]
    public bool StatusPage { get; set; }
}

[Shorthand(nameof(Host))]
internal sealed class PrometheusSettings
{
    [Setting("The host that runs them and keeps the metrics, in /var/lib/prometheus. Its loss takes the alerts along.", Required = true)]
    public string? Host { get; set; }

    [Setting("How long metrics are kept.", Default = "15d", Min = "1d", Max = "3650d")]
    public Duration Retention { get; set; }

    [Setting(
        "How much room metrics take. Beyond it the oldest go before their time.",
        Derived = "a tenth of the host's disk, at most 5GB",
        Min = "512MB",
        Max = "64TB"
    )]
    public ByteSize? MaxSize { get; set; }

    [Setting(
        "An image of Grafana, such as grafana/grafana:12.2.0. It runs on the same host with the cluster's dashboards, at /grafana/ of "
            + "haproxy.statsPort.",
        Pattern = NamePatterns.Image,
        PatternText = NamePatterns.ImageText
    )]
    public string? Grafana { get; set; }
}

internal sealed class SuppressionSettings
{
    [Setting(
        "The rule's id. Warnings may be suppressed, and the few errors whose page says so.",
        Required = true,
        Pattern = "HAPG[0-9]{4}",
        PatternText = "a rule's id, as in \"HAPG1009\""
    )]
    public string? Rule { get; set; }

    [Setting(
        "Why the rule does not apply here, for later readers of the manifest.",
        Required = true,
        Pattern = "[\\s\\S]*\\S[\\s\\S]*",
        PatternText = "a reason in words"
    )]
    public string? Reason { get; set; }
}

internal sealed class ObjectiveSettings
{
    [Setting(
        "The longest time without writes, through the pool, after any one fault: a lost host, a crash, a partition. Computed from the "
            + "settings and refused where they cannot meet it.",
        Min = "1s"
    )]
    public Duration? RecoveryTime { get; set; }

    [Setting(
        "The most that is lost with all members at once: how old the newest archived transaction may be. PostgreSQL begins a new WAL "
            + "file that often (archive_timeout), where there is a backup.",
        Default = "1min",
        Min = "10s",
        Max = "1d"
    )]
    public Duration RecoveryPoint { get; set; }

    [Setting(
        "The longest time that a restore of the newest backup with all WAL may last. Each verification of a backup times one beside the "
            + "repository, and \"doctor\" compares.",
        Min = "1s"
    )]
    public Duration? RestoreTime { get; set; }

    [Setting("Whether an automatic failover may lose acknowledged transactions.", Default = "none")]
    public DataLossObjective DataLoss { get; set; }
}
