using HAPostgres.Manifests;

namespace HAPostgres.Resolving;

/// <summary>Lists every secret that a cluster needs, and who may read it.</summary>
internal static class SecretFiles
{
    /// <summary>The password with which the proxies serve metrics and nothing else.</summary>
    public const string MetricsPassword = "metrics_password";

    /// <summary>The password that the stack's Prometheus and Alertmanager require from the proxies and from Grafana.</summary>
    public const string PrometheusPassword = "prometheus_password";

    /// <summary>Whether <c>deploy</c> creates the secret if it is missing. No database or other secret depends on its value.</summary>
    public static bool IsCreatedByDeploy(SecretFile secret) => secret.Target is MetricsPassword or PrometheusPassword;

    private static readonly ServiceRole[] s_everywhere =
    [
        ServiceRole.Etcd,
        ServiceRole.Patroni,
        ServiceRole.PgBouncer,
        ServiceRole.HAProxy,
        ServiceRole.Backup,
    ];

    /// <param name="backup">Null where there is none.</param>
    /// <param name="upstream">Null where there is none.</param>
    /// <param name="monitoring">Null where there is none.</param>
    public static EquatableArray<SecretFile> Of(
        string cluster,
        SecretSettings settings,
        EquatableArray<RoleTopology> roles,
        BackupTopology? backup,
        UpstreamRepository? upstream,
        MonitoringTopology? monitoring
    )
    {
        // It logs in as the monitor, asks etcd, which answers only who has a client's certificate, and tells when each certificate ends.
        ServiceRole[] collector = monitoring is null ? [] : [ServiceRole.Metrics];
        ServiceRole[] prometheus = monitoring?.Prometheus is null ? [] : [ServiceRole.Prometheus];
        ServiceRole[] grafana = monitoring?.Prometheus?.Grafana is null ? [] : [ServiceRole.Grafana];
        ServiceRole[] status = monitoring?.StatusPage is null ? [] : [ServiceRole.StatusCollector];
        // A repository's service records its backups in the monitor's database.
        ServiceRole[] repositories = backup is null ? [] : [ServiceRole.Backup];
        // The services that need the operators' password.
        ServiceRole[] viewers = [.. grafana, .. status];

        SecretFile Secret(string target, SecretKind kind, string variable, params ServiceRole[] mountedBy) =>
            new()
            {
                Name = settings.Names.TryGetValue(SecretFile.KeyOf(target), out string? stated)
                    ? stated
                    : $"{cluster}_{SecretFile.KeyOf(target)}_v{settings.Version}",
                Target = target,
                Kind = kind,
                Variable = variable,
                MountedBy = (kind == SecretKind.Certificate ? mountedBy.Concat(collector) : mountedBy).ToEquatableArray(),
            };

        return new List<SecretFile>
        {
            Secret("superuser_password", SecretKind.Password, "POSTGRES_SUPERUSER_PASSWORD", ServiceRole.Patroni),
            Secret("replication_password", SecretKind.Password, "POSTGRES_REPLICATION_PASSWORD", ServiceRole.Patroni),
            Secret("rewind_password", SecretKind.Password, "POSTGRES_REWIND_PASSWORD", ServiceRole.Patroni),
            Secret("restapi_password", SecretKind.Password, "PATRONI_ADMIN_PASSWORD", ServiceRole.Patroni),
            Secret(
                "monitor_password",
                SecretKind.Password,
                "HAPOSTGRES_MONITOR_PASSWORD",
                [ServiceRole.Patroni, .. collector, .. status, .. repositories]
            ),
            Secret("pgbouncer_password", SecretKind.Password, "PGBOUNCER_AUTH_PASSWORD", ServiceRole.Patroni, ServiceRole.PgBouncer),
            Secret("haproxy_stats_password", SecretKind.Password, "HAPROXY_STATS_PASSWORD", [ServiceRole.HAProxy, .. viewers]),
            Secret("ca.crt", SecretKind.Certificate, "", [.. s_everywhere, .. prometheus, .. viewers]),
            // A pair for each component, so that the key of one container is not valid for another component.
            Secret("etcd.crt", SecretKind.Certificate, "", ServiceRole.Etcd),
            Secret("etcd.key", SecretKind.PrivateKey, "", ServiceRole.Etcd),
            Secret("internal-client.crt", SecretKind.Certificate, "", ServiceRole.Patroni),
            Secret("internal-client.key", SecretKind.PrivateKey, "", [ServiceRole.Patroni, .. collector]),
            Secret("patroni.crt", SecretKind.Certificate, "", ServiceRole.Patroni),
            Secret("patroni.key", SecretKind.PrivateKey, "", ServiceRole.Patroni),
            Secret("server.crt", SecretKind.Certificate, "", ServiceRole.Patroni),
            Secret("server.crt.key", SecretKind.PrivateKey, "", ServiceRole.Patroni),
            Secret("pgbouncer.crt", SecretKind.Certificate, "", ServiceRole.PgBouncer),
            Secret("pgbouncer.key", SecretKind.PrivateKey, "", ServiceRole.PgBouncer),
            Secret("haproxy.crt", SecretKind.Certificate, "", ServiceRole.HAProxy),
            Secret("haproxy.crt.key", SecretKind.PrivateKey, "", ServiceRole.HAProxy),
        }
            .Concat(backup is null && upstream is null ? [] : Backup())
            .Concat(
                monitoring is null
                    ? []
                    : [Secret(MetricsPassword, SecretKind.Password, "HAPOSTGRES_METRICS_PASSWORD", [ServiceRole.HAProxy, .. prometheus])]
            )
            .Concat(prometheus.Length > 0 ? Prometheus() : [])
            .Concat(
                roles
                    .Where(static r => r.HasPassword)
                    .Select(r =>
                        Secret(r.PasswordTarget, SecretKind.Password, $"ROLE_{r.Name.ToUpperInvariant()}_PASSWORD", ServiceRole.Patroni)
                    )
            )
            .ToEquatableArray();

        IEnumerable<SecretFile> Prometheus()
        {
            ServiceRole[] users = [ServiceRole.HAProxy, .. prometheus, .. grafana];
            yield return Secret(PrometheusPassword, SecretKind.Password, "HAPOSTGRES_PROMETHEUS_PASSWORD", users);
            yield return Secret("prometheus.crt", SecretKind.Certificate, "", prometheus);
            yield return Secret("prometheus.key", SecretKind.PrivateKey, "", prometheus);
            if (grafana.Length > 0)
            {
                yield return Secret("grafana.crt", SecretKind.Certificate, "", grafana);
                yield return Secret("grafana.key", SecretKind.PrivateKey, "", grafana);
            }
            // Until the user names one, the rendered example serves.
            if (settings.Names.ContainsKey(SecretFile.Alertmanager))
                yield return Secret(SecretFile.Alertmanager, SecretKind.Configuration, "", prometheus) with
                {
                    Given = true,
                };
        }

        IEnumerable<SecretFile> Backup()
        {
            // pgBackRest goes by the common name of whoever calls: members may push and fetch, a repository may read their data.
            yield return Secret("backup.crt", SecretKind.Certificate, "", ServiceRole.Backup);
            yield return Secret("backup.key", SecretKind.PrivateKey, "", ServiceRole.Backup);
            yield return Secret("backup-client.crt", SecretKind.Certificate, "", ServiceRole.Patroni);
            yield return Secret("backup-client.key", SecretKind.PrivateKey, "", ServiceRole.Patroni);
            // Only the repository knows it: it encrypts what members send.
            if (backup is { Encrypted: true } || upstream is { Encrypted: true })
                yield return Secret("backup_passphrase", SecretKind.Password, "HAPOSTGRES_BACKUP_PASSPHRASE", ServiceRole.Backup);
            foreach (BackupRepository repository in (backup?.Repositories ?? []).Concat(upstream is null ? [] : [upstream.Source]))
            {
                foreach (SecretFile credential in Credentials(repository))
                    yield return credential with
                    {
                        Repository = repository.Name,
                        Given = true,
                    };
            }
        }

        IEnumerable<SecretFile> Credentials(BackupRepository repository)
        {
            string variable = $"HAPOSTGRES_{repository.Name.Replace('-', '_').ToUpperInvariant()}";
            if (repository.S3 is not null)
            {
                yield return Secret($"{repository.Name}_key", SecretKind.Password, $"{variable}_KEY", ServiceRole.Backup);
                yield return Secret($"{repository.Name}_secret", SecretKind.Password, $"{variable}_SECRET", ServiceRole.Backup);
            }
            if (repository.Azure is not null)
                yield return Secret($"{repository.Name}_credential", SecretKind.Password, $"{variable}_CREDENTIAL", ServiceRole.Backup);
            if (repository is { S3.OwnAuthority: true } or { Azure.OwnAuthority: true })
                yield return Secret(repository.AuthorityTarget, SecretKind.Certificate, "", ServiceRole.Backup);
            if (repository.Sftp is not null)
                yield return Secret(repository.PrivateKeyTarget, SecretKind.PrivateKey, "", ServiceRole.Backup);
        }
    }
}
