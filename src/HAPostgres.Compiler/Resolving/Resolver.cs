using HAPostgres.Manifests;
using HAPostgres.Parameters;

namespace HAPostgres.Resolving;

/// <summary>Makes everything explicit that a manifest leaves out. Checks nothing: rules do.</summary>
internal static class Resolver
{
    public static ClusterTopology Resolve(Manifest manifest)
    {
        string name = manifest.Name!;
        EquatableArray<HostTopology> hosts = manifest
            .Hosts.Select(static h => new HostTopology
            {
                Name = h.Name!,
                Memory = h.Memory,
                Cpus = h.Cpus,
                Disk = h.Disk,
                FailureDomain = h.FailureDomain,
            })
            .ToEquatableArray();
        // A host that is listed twice is a mistake of its own, not one of every member on it.
        IReadOnlyList<string> hostNames = [.. hosts.GroupBy(static h => ServiceNames.PartOf(h.Name)).Select(static g => g.First().Name)];
        HostSizes sizes = new(hosts);
        EquatableArray<PatroniMember> members = PatroniMembers(manifest.Patroni, hostNames);
        HostSizes memberSizes = sizes.On(members.Select(static m => m.Host));

        EquatableArray<RoleTopology> roles = RolesAndDatabases.Roles(manifest);
        EquatableArray<DatabaseTopology> databases = RolesAndDatabases.Databases(manifest.Postgres, roles);
        BackupTopology? backup = Backup(manifest, sizes, memberSizes.Disk);
        StandbyTopology? standby = Standby(manifest.StandbyOf, sizes);
        MonitoringTopology? monitoring = Monitoring(manifest);
        PgBouncerTopology pool = PgBouncer(manifest, hostNames, sizes);
        ResourceTopology patroniResources = memberSizes.Patroni(manifest.Patroni.Resources);
        string? audit = manifest.Postgres.Audit.Count > 0 ? string.Join(", ", manifest.Postgres.Audit) : null;
        var postgres = new PostgresTopology
        {
            Version = manifest.Postgres.Version,
            Port = 5432,
            Superuser = manifest.Postgres.Superuser,
            ReplicationUser = manifest.Postgres.ReplicationUser,
            RewindUser = "rewind",
            MonitorUser = "hapostgres",
            Parameters = ParameterDefaults.Merge(
                StatedParameters.Of(manifest),
                new SizingInput
                {
                    Version = manifest.Postgres.Version,
                    Memory = patroniResources.MemoryLimit,
                    Cpus = patroniResources.CpuLimit,
                    Disk = memberSizes.Disk,
                    Members = members.Count,
                    Slots = manifest.Patroni.Slots?.Count ?? 0,
                    Plugins = (manifest.Patroni.Slots ?? []).Select(static s => s.Plugin).OfType<string>().ToEquatableArray(),
                    Poolers = pool.Hosts.Count,
                    PooledConnections = (long)pool.Hosts.Count * pool.ServerConnections,
                    Extensions = databases.SelectMany(static d => d.Extensions).ToEquatableArray(),
                    SlowQueries = manifest.Postgres.SlowQueries,
                    Audit = audit,
                    LogsLogins = manifest.Logging.Logins,
                    ArchiveTimeout = backup is null ? null : manifest.Objectives.RecoveryPoint,
                    IsStandby = standby is not null,
                    HasStatementStatistics = manifest.Patroni.Image is null,
                }
            ),
            SlowQueries = manifest.Postgres.SlowQueries,
            Audit = audit,
            Hba = HbaLines.Stated(manifest).Select(static l => l.Text).ToEquatableArray(),
            Roles = roles,
            Databases = databases,
        };
        var budget = ConnectionBudget.Of(postgres, pool, (manifest.HAProxy.Hosts ?? hostNames).Count);

        var topology = new ClusterTopology
        {
            Name = name,
            Swarm = manifest.Swarm,
            LabelPrefix = manifest.LabelPrefix ?? $"{name}.",
            Hosts = hosts,
            Postgres = postgres,
            Patroni = Patroni(manifest, postgres, members, patroniResources),
            Etcd = Etcd(manifest, hostNames, sizes),
            PgBouncer = pool,
            HAProxy = HAProxy(manifest, hostNames, sizes, budget),
            Networks = Networks.Resolve(manifest.Networks, name),
            CliImage = OwnImages.NameOf(manifest, "cli"),
            Logging = new LoggingTopology
            {
                MaxSize = manifest.Logging.MaxSize,
                MaxFiles = manifest.Logging.MaxFiles,
                Logins = manifest.Logging.Logins,
            },
            Backup = backup,
            StandbyOf = standby,
            ImportFrom = Import(manifest.ImportFrom),
            Monitoring = monitoring,
            Secrets = SecretFiles.Of(name, manifest.Secrets, roles, backup, standby?.Repository, monitoring),
            ExtraCertificateNames = (manifest.Certificates.ExtraNames ?? []).ToEquatableArray(),
            Objectives = new ObjectivesTopology
            {
                RecoveryTime = manifest.Objectives.RecoveryTime,
                RecoveryPoint = manifest.Objectives.RecoveryPoint,
                RestoreTime = manifest.Objectives.RestoreTime,
                DataLoss = manifest.Objectives.DataLoss,
            },
        };
        return topology with { PgBouncer = PoolSizes.WithSessionLimits(manifest.PgBouncer, topology) };
    }

    private static MonitoringTopology? Monitoring(Manifest manifest)
    {
        PrometheusSettings prometheus = manifest.Monitoring.Prometheus;
        if (!(manifest.Monitoring.Enabled ?? (prometheus.Host is not null || manifest.Monitoring.StatusPage)))
            return null;
        var most = ByteSize.FromGigabytes(5);
        ByteSize? share = manifest.Hosts.Find(h => h.Name == prometheus.Host)?.Disk / 10;
        return new MonitoringTopology
        {
            Image = OwnImages.NameOf(manifest, "metrics"),
            Resources = HostSizes.Metrics,
            AlertPage = manifest.Monitoring.AlertPage,
            Prometheus = prometheus.Host is { } host
                ? new PrometheusTopology
                {
                    Image = OwnImages.NameOf(manifest, "prometheus"),
                    Host = host,
                    Directory = $"/var/lib/prometheus/{manifest.Name}",
                    Retention = prometheus.Retention,
                    MaxSize = prometheus.MaxSize ?? (share < most ? HostSizes.WholeMegabytes(share.Value) : most),
                    Resources = HostSizes.Prometheus,
                    Grafana = prometheus.Grafana is { } image ? new() { Image = image, Resources = HostSizes.Prometheus } : null,
                }
                : null,
            StatusPage = ForStatusPage(HostSizes.StatusPage),
            StatusCollector = ForStatusPage(HostSizes.StatusCollector),
        };

        ServiceTopology? ForStatusPage(ResourceTopology resources) =>
            manifest.Monitoring.StatusPage ? new() { Image = OwnImages.NameOf(manifest, "cli"), Resources = resources } : null;
    }

    private static EquatableArray<PatroniMember> PatroniMembers(PatroniSettings patroni, IReadOnlyList<string> hosts) =>
        (patroni.Members ?? [.. hosts.Select(static h => new PatroniMemberSettings { Host = h })])
            .Select(m => new PatroniMember
            {
                Name = m.Name ?? $"patroni-{ServiceNames.PartOf(m.Host!)}",
                Host = m.Host!,
                DataDirectory = m.DataDirectory ?? $"{patroni.DataDirectory}/{m.Host}",
                NoFailover = m.NoFailover,
                FailoverPriority = m.FailoverPriority,
                NoSync = m.NoSync,
                SyncPriority = m.SyncPriority,
                NoLoadBalance = m.NoLoadBalance,
                ReplicateFrom = m.ReplicateFrom,
            })
            .ToEquatableArray();

    // Quorum needs one more replica than a commit waits for, and ignores priorities (Patroni's manual, Replication modes).
    private static SynchronousMode DefaultSynchronousMode(Manifest manifest, EquatableArray<PatroniMember> members) =>
        members.Count < 2 ? SynchronousMode.Off
        : PatroniTopology.CountSynchronousCandidates(members) > manifest.Patroni.SynchronousNodeCount
        && members.All(static m => m.SyncPriority is null or 0)
            ? SynchronousMode.Quorum
        : SynchronousMode.On;

    // A cluster with a single eligible replica has no default: SingleReplicaRule requires a choice.
    private static bool IsStrictByDefault(Manifest manifest, SynchronousMode mode, EquatableArray<PatroniMember> members) =>
        mode != SynchronousMode.Off
        && manifest.Objectives.DataLoss == DataLossObjective.None
        && PatroniTopology.CountSynchronousCandidates(members) > 1;

    private static PatroniTopology Patroni(
        Manifest manifest,
        PostgresTopology postgres,
        EquatableArray<PatroniMember> members,
        ResourceTopology resources
    )
    {
        PatroniSettings patroni = manifest.Patroni;
        EquatableArray<string> packages = patroni.Image is null
            ? DebianPackages.For(postgres, (patroni.Slots ?? []).Select(static s => s.Plugin).OfType<string>())
            : [];
        SynchronousMode synchronous = patroni.SynchronousMode ?? DefaultSynchronousMode(manifest, members);
        return new PatroniTopology
        {
            Image = patroni.Image ?? OwnImages.NameOf(manifest, "patroni", packages),
            Packages = packages,
            UsesPgdg = manifest.Images.PackageSource == PackageSource.Pgdg,
            Members = members,
            Scope = patroni.Scope ?? manifest.Name!,
            Namespace = patroni.Namespace,
            RestPort = 8008,
            Ttl = patroni.Ttl,
            LeaderSilenceTimeout = patroni.LeaderSilenceTimeout is { Milliseconds: 0 }
                ? null
                : patroni.LeaderSilenceTimeout ?? EarlyRelease.DefaultTimeout(patroni.Ttl),
            LoopWait = patroni.LoopWait,
            RetryTimeout = patroni.RetryTimeout,
            // Patroni applies it to synchronous replicas too, which may lack any amount of WAL that no acknowledged commit is in.
            MaximumLagOnFailover = synchronous == SynchronousMode.Off ? patroni.MaximumLagOnFailover ?? ByteSize.FromMegabytes(1) : null,
            SynchronousMode = synchronous,
            SynchronousModeStrict = patroni.SynchronousModeStrict ?? IsStrictByDefault(manifest, synchronous, members),
            AllowCommitCancellation = patroni.AllowCommitCancellation,
            AllowLossOfUnloggedRows = patroni.AllowLossOfUnloggedRows,
            AllowLossOfUndeclaredSlots = patroni.AllowLossOfUndeclaredSlots,
            SynchronousNodeCount = patroni.SynchronousNodeCount,
            MaximumLagOnSyncnode = patroni.MaximumLagOnSyncnode,
            Slots = (patroni.Slots ?? [])
                .Select(static s => new PermanentSlot
                {
                    Name = s.Name!,
                    Database = s.Database,
                    Plugin = s.Plugin ?? (s.Database is null ? null : "pgoutput"),
                })
                .ToEquatableArray(),
            FailsafeMode = patroni.FailsafeMode,
            PrimaryStartTimeout = patroni.PrimaryStartTimeout,
            PrimaryStopTimeout = patroni.PrimaryStopTimeout,
            StopGracePeriod = patroni.StopGracePeriod,
            SharedMemory = patroni.SharedMemory ?? HostSizes.AtLeast(resources.MemoryLimit / 4, ByteSize.FromMegabytes(64)),
            Resources = resources,
        };
    }

    private static EtcdTopology Etcd(Manifest manifest, IReadOnlyList<string> hosts, HostSizes sizes)
    {
        EtcdSettings etcd = manifest.Etcd;
        IReadOnlyList<EtcdMemberSettings> members = etcd.Members
            ?? [.. hosts.Take(hosts.Count >= 5 ? 5 : 3).Select(static h => new EtcdMemberSettings { Host = h })];
        return new EtcdTopology
        {
            Image = etcd.Image ?? OwnImages.NameOf(manifest, "etcd"),
            Members = members
                .Select(static m =>
                {
                    string name = m.Name ?? $"etcd-{ServiceNames.PartOf(m.Host!)}";
                    return new EtcdMember
                    {
                        Name = name,
                        Host = m.Host!,
                        Volume = $"{name}-data",
                    };
                })
                .ToEquatableArray(),
            Token = etcd.Token ?? manifest.Name!,
            ClientPort = 2379,
            PeerPort = 2380,
            HostPort = etcd.HostPort,
            HeartbeatInterval = etcd.HeartbeatInterval,
            ElectionTimeout = etcd.ElectionTimeout,
            QuotaBackend = etcd.QuotaBackend,
            Resources = sizes.On(members.Select(static m => m.Host)).Etcd(etcd.Resources),
        };
    }

    private static PgBouncerTopology PgBouncer(Manifest manifest, IReadOnlyList<string> hosts, HostSizes sizes)
    {
        PgBouncerSettings pool = manifest.PgBouncer;
        (int size, int reserve) = PoolSizes.Expected(manifest, (pool.Hosts ?? hosts).Count);
        return new PgBouncerTopology
        {
            Image = pool.Image ?? OwnImages.NameOf(manifest, "pgbouncer"),
            Hosts = (pool.Hosts ?? hosts).ToEquatableArray(),
            Port = pool.Port,
            Unpublished = !pool.Published,
            PoolMode = pool.PoolMode,
            ReadPools = pool.ReadPools,
            MaxClientConnections = pool.MaxClientConnections,
            MaxConnectionsPerSource = pool.MaxConnectionsPerSource ?? Math.Max(1, pool.MaxClientConnections / 2),
            DefaultPoolSize = size,
            MinPoolSize = pool.MinPoolSize,
            ReservePoolSize = reserve,
            ReservePoolTimeout = pool.ReservePoolTimeout,
            MaxDatabaseConnections = PoolSizes.OfDatabase(pool),
            MaxUserConnections = pool.MaxUserConnections,
            MaxPreparedStatements = pool.MaxPreparedStatements,
            // Npgsql and JDBC send it at every login.
            IgnoreStartupParameters = (pool.IgnoreStartupParameters ?? ["extra_float_digits"]).ToEquatableArray(),
            ExpectedPools = pool.ExpectedPools,
            RolePools = PoolSizes.Stated(manifest),
            ServerIdleTimeout = pool.ServerIdleTimeout,
            ServerLifetime = pool.ServerLifetime,
            ServerConnectTimeout = pool.ServerConnectTimeout,
            ServerLoginRetry = pool.ServerLoginRetry,
            QueryWaitTimeout = pool.QueryWaitTimeout,
            AuthUser = "pgbouncer",
            Resources = sizes.On(pool.Hosts ?? hosts).PgBouncer(pool.Resources),
        };
    }

    private static HAProxyTopology HAProxy(Manifest manifest, IReadOnlyList<string> hosts, HostSizes sizes, ConnectionBudget budget)
    {
        HAProxySettings proxy = manifest.HAProxy;
        int Limit(ConnectionBudget of) =>
            proxy.MaxDirectConnections ?? Math.Min(of.UnpooledPerProxy, Math.Max(1, proxy.MaxConnections / 4));
        int direct = Limit(budget);
        // Only read pools connect to the replicas.
        int replica = Limit(manifest.PgBouncer.ReadPools ? budget : budget with { Pooled = 0 });
        // HAProxy accepts no timeout above 2^31 ms, and warns if there is none.
        var longest = Duration.FromSeconds(24 * 86400);
        return new HAProxyTopology
        {
            Image = proxy.Image ?? OwnImages.NameOf(manifest, "haproxy"),
            Hosts = (proxy.Hosts ?? hosts).ToEquatableArray(),
            PrimaryPort = proxy.PrimaryPort,
            ReplicasPort = proxy.ReplicasPort,
            Unpublished = !proxy.Published,
            ReplicasMaximumLag = proxy.ReplicasMaximumLag,
            ReplicasFallback = proxy.ReplicasFallback,
            StatsPort = proxy.StatsPort,
            StatsUser = proxy.StatsUser,
            MaxConnections = proxy.MaxConnections,
            MaxDirectConnections = direct,
            MaxConnectionsPerSource = proxy.MaxConnectionsPerSource ?? SourceLimits.Of(direct),
            MaxReplicaConnections = replica,
            MaxReplicaConnectionsPerSource = proxy.MaxConnectionsPerSource ?? SourceLimits.Of(replica),
            ConnectTimeout = proxy.ConnectTimeout,
            ClientTimeout = proxy.ClientTimeout ?? proxy.ServerTimeout ?? longest,
            ServerTimeout = proxy.ServerTimeout ?? proxy.ClientTimeout ?? longest,
            CheckTimeout = proxy.CheckTimeout,
            CheckInterval = proxy.CheckInterval,
            Fall = proxy.Fall,
            Rise = proxy.Rise,
            Resources = sizes.On(proxy.Hosts ?? hosts).HAProxy(proxy.Resources),
        };
    }

    /// <param name="disk">The smallest disk of the members, which queue the WAL.</param>
    private static BackupTopology? Backup(Manifest manifest, HostSizes sizes, ByteSize? disk)
    {
        BackupSettings backup = manifest.Backup;
        if (backup.Repositories is not { Count: > 0 } repositories)
            return null;
        return new BackupTopology
        {
            Stanza = manifest.Name!,
            Repositories = repositories.Select(r => Repositories.Resolve(r, manifest.Name!)).ToEquatableArray(),
            Full = BackupTimes.Cron(backup.Schedule.Full),
            Differential = BackupTimes.Cron(backup.Schedule.Differential),
            Incremental = BackupTimes.Cron(backup.Schedule.Incremental),
            Verify = BackupTimes.Cron(backup.Verify),
            KeepFull = backup.Retention.Full,
            KeepDays = backup.Retention.Days,
            Encrypted = backup.Encrypted,
            ArchiveQueue = backup.ArchiveQueue
                ?? (disk is ByteSize size ? HostSizes.AtLeast(size / 10, ByteSize.FromGigabytes(1)) : ByteSize.FromGigabytes(10)),
            Resources = sizes.On(repositories.Select(static r => r.Host)).Backup(backup.Resources),
        };
    }

    private static ImportTopology? Import(ImportSettings import) =>
        import.Host is null
            ? null
            : new(import.Host, import.Port, import.User)
            {
                AllowUnencrypted = import.AllowUnencrypted,
                AcceptedDifferences = import.AcceptedDifferences.ToEquatableArray(),
                Databases = import.Databases.Select(static d => new ImportedDatabase(d.Name!, d.SourceName ?? d.Name!)).ToEquatableArray(),
            };

    private static StandbyTopology? Standby(StandbySettings standby, HostSizes sizes)
    {
        if (standby.Cluster is not { } cluster)
            return null;
        UpstreamRepository? repository = Repositories.Upstream(standby.Repository, cluster) is { } source
            ? new UpstreamRepository
            {
                Source = source,
                Stanza = cluster,
                Encrypted = standby.Repository.Encrypted,
                Resources = sizes.Backup(new ResourceSettings()),
            }
            : null;
        EquatableArray<string> hosts = (standby.Hosts ?? []).ToEquatableArray();
        return hosts.Count == 0 && repository is null
            ? null
            : new StandbyTopology
            {
                Cluster = cluster,
                Hosts = hosts,
                Port = standby.Port,
                Slot = standby.Slot,
                Repository = repository,
            };
    }
}
