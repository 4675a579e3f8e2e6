using HAPostgres.Artifacts.Monitoring;
using HAPostgres.Artifacts.Patroni;
using HAPostgres.Artifacts.Templates;

namespace HAPostgres.Artifacts.Stack;

/// <summary>Every Swarm config of a cluster.</summary>
internal sealed class ConfigFiles
{
    private readonly Dictionary<string, ConfigFile> _members;
    private readonly OrderedDictionary<string, ConfigFile> _repositories = [];

    public ConfigFiles(ClusterTopology topology, TemplateRenderer text)
    {
        HAProxy = new("haproxy_cfg", "/etc/haproxy/haproxy.cfg", Rendered(text, "haproxy/haproxy.cfg"));
        if (topology.PgBouncer.ReadPools)
            ReadPoolCancel = new("haproxy_cancel", "/etc/haproxy/cancel.lua", Rendered(text, "haproxy/cancel.lua"));
        PgBouncer = new("pgbouncer_ini", "/etc/pgbouncer/pgbouncer.ini", Rendered(text, "pgbouncer/pgbouncer.ini"));
        PostBootstrap = new("patroni_post_bootstrap", "/etc/hapostgres/post-bootstrap.sql", Rendered(text, "patroni/post-bootstrap.sql"));
        Bootstrap = new(
            "patroni_bootstrap",
            "/etc/patroni/10-bootstrap.yml",
            Artifact.From("patroni/bootstrap.yml", BootstrapConfiguration.Render(topology))
        );
        _members = topology.Patroni.Members.ToDictionary(
            static m => m.Name,
            m => new ConfigFile(
                $"patroni_member_{KeyOf(topology, m)}",
                "/etc/patroni/20-member.yml",
                Artifact.From($"patroni/members/{KeyOf(topology, m)}.yml", MemberConfiguration.Render(topology, m))
            )
        );
        if (topology.Backup is { } backup)
        {
            const string target = "/etc/pgbackrest/pgbackrest.conf";
            BackupClient = new("pgbackrest_member", target, Rendered(text, "pgbackrest/member.conf"));
            foreach (BackupRepository repository in backup.Repositories)
            {
                int number = backup.NumberOf(repository);
                string rendered = text.Render(
                    "pgbackrest/repository.conf",
                    ("repository", repository),
                    ("number", number),
                    ("location", Location(text, repository, number, backup.Encrypted))
                );
                _repositories.Add(
                    repository.Name,
                    new(
                        $"pgbackrest_repository_{repository.Name}",
                        target,
                        Artifact.From($"pgbackrest/repositories/{repository.Name}.conf", rendered)
                    )
                );
            }
        }
        if (topology.StandbyOf?.Repository is { } upstream)
        {
            string location = Location(text, upstream.Source, 1, upstream.Encrypted);
            UpstreamClient = new(
                "pgbackrest_upstream_member",
                "/etc/pgbackrest/upstream.conf",
                Rendered(text, "pgbackrest/upstream-member.conf")
            );
            Upstream = new(
                "pgbackrest_upstream",
                "/etc/pgbackrest/pgbackrest.conf",
                Artifact.From("pgbackrest/upstream.conf", text.Render("pgbackrest/upstream.conf", ("location", location)))
            );
        }
        if (topology.Monitoring is not null)
            Metrics =
            [
                new("metrics_cfg", "/etc/hapostgres/metrics.cfg", Rendered(text, "monitoring/metrics.cfg")),
                new("metrics_cluster", "/etc/hapostgres/cluster.prom", Rendered(text, "monitoring/cluster.prom")),
            ];
        if (topology.Monitoring?.Prometheus is not null)
            Prometheus =
            [
                .. PrometheusFiles.Render(topology).Select(static f => OfPrometheus(Path.GetFileName(f.RelativePath), f)),
                // Under the name of the user's own, for which it stands until there is one.
                OfPrometheus(SecretFile.Alertmanager, Rendered(text, PrometheusFiles.Alertmanager)),
            ];
        if (topology.Monitoring?.Prometheus?.Grafana is not null)
            Grafana =
            [
                OfGrafana("", Rendered(text, "monitoring/grafana/grafana.ini")),
                OfGrafana("provisioning/datasources/", Rendered(text, "monitoring/grafana/datasources.yml")),
                OfGrafana("provisioning/dashboards/", Rendered(text, "monitoring/grafana/dashboards.yml")),
                .. Dashboards.Render(topology).Select(static d => OfGrafana("dashboards/", d)),
            ];
        Topology = new("topology", "", Artifact.From("topology.json", TopologyJson.Write(topology)));
        All =
        [
            HAProxy,
            PgBouncer,
            Bootstrap,
            PostBootstrap,
            Topology,
            .. topology.Patroni.Members.Select(m => _members[m.Name]),
            .. new[] { ReadPoolCancel, BackupClient, UpstreamClient, Upstream }.OfType<ConfigFile>(),
            .. Metrics,
            .. Prometheus,
            .. Grafana,
            .. _repositories.Values,
        ];
    }

    public ConfigFile HAProxy { get; }

    /// <summary>HAProxy's script for the cancel requests of read pools, or null if there are no read pools.</summary>
    public ConfigFile? ReadPoolCancel { get; }

    public ConfigFile PgBouncer { get; }

    /// <summary>Shared by all members of Patroni.</summary>
    public ConfigFile Bootstrap { get; }

    public ConfigFile PostBootstrap { get; }

    /// <summary>pgBackRest's of every member; null where there is no backup.</summary>
    public ConfigFile? BackupClient { get; }

    /// <summary>pgBackRest's of every member, for the repository of the cluster that this one follows; null where there is none.</summary>
    public ConfigFile? UpstreamClient { get; }

    /// <summary>pgBackRest's beside that repository; null as <see cref="UpstreamClient"/>.</summary>
    public ConfigFile? Upstream { get; }

    /// <summary>What is asked for metrics, and where, and what the manifest promises; empty where nothing is asked.</summary>
    public IReadOnlyList<ConfigFile> Metrics { get; } = [];

    /// <summary>Of Prometheus and Alertmanager in the stack; empty where they run elsewhere.</summary>
    public IReadOnlyList<ConfigFile> Prometheus { get; } = [];

    /// <summary>Its settings, data source and dashboards; empty where it runs elsewhere.</summary>
    public IReadOnlyList<ConfigFile> Grafana { get; } = [];

    /// <summary>What the stack was rendered from. The next deployment reads it, to see what it would change.</summary>
    public ConfigFile Topology { get; }

    public IReadOnlyList<ConfigFile> All { get; }

    public ConfigFile Member(PatroniMember member) => _members[member.Name];

    /// <summary>pgBackRest's of a repository.</summary>
    public ConfigFile Repository(BackupRepository repository) => _repositories[repository.Name];

    /// <summary>Only the members of a development cluster share a host.</summary>
    private static string KeyOf(ClusterTopology topology, PatroniMember member) => topology.IsDevelopment ? member.Name : member.Host;

    /// <summary>Where a repository is, in pgBackRest's options.</summary>
    private static string Location(TemplateRenderer text, BackupRepository repository, int number, bool encrypted) =>
        text.Render("pgbackrest/location.conf", ("repository", repository), ("number", number), ("encrypted", encrypted)).TrimEnd();

    private static ConfigFile OfPrometheus(string name, Artifact file) =>
        new($"prometheus_{name.Replace('.', '_')}", $"/etc/prometheus/{name}", file);

    private static ConfigFile OfGrafana(string folder, Artifact file)
    {
        string name = Path.GetFileName(file.RelativePath);
        return new($"grafana_{name.Replace('.', '_')}", $"/etc/grafana/{folder}{name}", file);
    }

    private static Artifact Rendered(TemplateRenderer text, string path) => Artifact.From(path, text.Render(path));
}
