using HAPostgres.Artifacts.Shared;

namespace HAPostgres.Artifacts.Patroni;

/// <summary>
/// What all members share: the dynamic configuration, which Patroni takes from here once and from etcd ever after, and how the
/// first member makes the database cluster. Later changes of the dynamic part are sent with <c>PATCH /config</c>.
/// </summary>
internal static class BootstrapConfiguration
{
    /// <summary>
    /// Bytes; for Patroni, which has no word for "no limit" of maximum_lag_on_failover and counts it in synchronous mode too (is_lagging in
    /// ha.py).
    /// The largest integer that a JSON reader with doubles keeps (2^53 - 1, 8 PiB).
    /// </summary>
    private const long NoLimit = (1L << 53) - 1;

    public static string Render(ClusterTopology topology) =>
        YamlText.Of(
            new YamlMap
            {
                ["bootstrap"] = new YamlMap
                {
                    ["dcs"] = Dynamic(topology),
                    ["initdb"] = InitDb(topology.Postgres),
                    ["post_bootstrap"] = "/usr/local/bin/post-bootstrap",
                },
            }
        );

    private static List<object> InitDb(PostgresTopology postgres)
    {
        List<object> options =
        [
            new YamlMap { ["encoding"] = "UTF8" },
            new YamlMap { ["locale"] = "C.UTF-8" },
            // pg_rewind needs them, and they detect corruption on disk before a replica copies it.
            "data-checksums",
            new YamlMap { ["auth-local"] = "scram-sha-256" },
            new YamlMap { ["auth-host"] = "scram-sha-256" },
        ];
        // PostgreSQL's own collation: an upgrade of the operating system cannot change how text sorts and so break an index.
        if (postgres.Version >= 17)
            options.Insert(1, new YamlMap { ["locale-provider"] = "builtin" });
        return options;
    }

    public static YamlMap Dynamic(ClusterTopology topology)
    {
        PatroniTopology patroni = topology.Patroni;
        YamlMap dynamic = new()
        {
            ["ttl"] = patroni.Ttl.Seconds,
            ["loop_wait"] = patroni.LoopWait.Seconds,
            ["retry_timeout"] = patroni.RetryTimeout.Seconds,
            ["maximum_lag_on_failover"] = patroni.MaximumLagOnFailover?.Bytes ?? NoLimit,
            ["synchronous_mode"] = patroni.SynchronousMode switch
            {
                SynchronousMode.Off => false,
                SynchronousMode.On => true,
                _ => "quorum",
            },
            ["synchronous_mode_strict"] = patroni.SynchronousModeStrict,
            ["synchronous_node_count"] = patroni.SynchronousNodeCount,
            // -1 is Patroni's "never replaced": stated, so that taking the setting back reaches a running cluster.
            ["maximum_lag_on_syncnode"] = patroni.MaximumLagOnSyncnode?.Bytes ?? -1,
            ["failsafe_mode"] = patroni.FailsafeMode,
            ["primary_start_timeout"] = patroni.PrimaryStartTimeout.Seconds,
            ["primary_stop_timeout"] = patroni.PrimaryStopTimeout.Seconds,
            ["postgresql"] = new YamlMap
            {
                ["use_pg_rewind"] = true,
                ["use_slots"] = true,
                ["parameters"] = Parameters(topology.Postgres),
                // Dynamic, so that a change is a reload on every member and no restart.
                ["pg_hba"] = HostAccess.Lines(topology),
            },
        };
        if (topology.StandbyOf is { } other)
            dynamic["standby_cluster"] = Standby(other);
        dynamic["slots"] = Slots(patroni.Slots);
        dynamic["ignore_slots"] = new List<object> { new YamlMap { ["name"] = $"(?!({Managed(patroni)})$).*" } };
        // Patroni ignores this entry, but saves it in each data directory. The image reads it there if etcd has lost its data.
        dynamic["hapostgres_members"] = patroni.Members.Select(static m => m.Name).Order(StringComparer.Ordinal).ToArray();
        // The election reads these entries. With 0, it waits for the leader lock to expire.
        dynamic["hapostgres_silence"] = EarlyRelease.Timeout(topology)?.Milliseconds ?? 0;
        dynamic["hapostgres_etcd"] = LocalEtcdMembers(topology);
        // The poolers read these entries.
        PoolerSettings poolers = new(topology);
        dynamic["hapostgres_pool_databases"] = MapOf(poolers.DynamicDatabases);
        dynamic["hapostgres_pool_users"] = MapOf(poolers.DynamicUsers);
        return dynamic;
    }

    private static YamlMap MapOf(IEnumerable<(string Name, string Settings)> entries)
    {
        YamlMap map = [];
        foreach ((string name, string settings) in entries)
            map[name] = settings;
        return map;
    }

    /// <summary>Maps each member to the etcd member on its host. Members without one are omitted.</summary>
    private static YamlMap LocalEtcdMembers(ClusterTopology topology)
    {
        YamlMap map = [];
        foreach (PatroniMember member in topology.Patroni.Members.OrderBy(static m => m.Name, StringComparer.Ordinal))
        {
            if (topology.Etcd.Members.FirstOrDefault(e => e.Host == member.Host) is { } etcd)
                map[member.Name] = etcd.Name;
        }
        return map;
    }

    private static YamlMap Standby(StandbyTopology other)
    {
        YamlMap standby = [];
        if (other.Hosts.Count > 0)
            (standby["host"], standby["port"]) = (other.Upstream, ContainerPorts.Upstream);
        if (other.Slot is { } slot)
            standby["primary_slot_name"] = slot;
        if (other.Repository is { } repository)
        {
            standby["restore_command"] = $"/usr/local/bin/upstream-wal {repository.Stanza} %f \"%p\"";
            // Patroni leaves basebackup out where there is nothing to copy from: for the first member of a cluster without "hosts".
            standby["create_replica_methods"] = new[] { "basebackup", MemberConfiguration.FromUpstream };
        }
        return standby;
    }

    /// <summary>
    /// The slots that Patroni makes and drops by itself, as a pattern: those of members, also of members that have left. All others belong
    /// to users, whether anything reads from them at the moment or not. (Permanent ones are Patroni's wherever they are listed.)
    /// </summary>
    private static string Managed(PatroniTopology patroni) =>
        string.Join(
            "|",
            [
                PatroniMember.DefaultSlotPrefix + ".*",
                .. patroni
                    .Members.Select(static m => m.SlotName)
                    .Where(static s => !s.StartsWith(PatroniMember.DefaultSlotPrefix, StringComparison.Ordinal)),
            ]
        );

    private static YamlMap Slots(EquatableArray<PermanentSlot> slots)
    {
        YamlMap map = [];
        foreach (PermanentSlot slot in slots)
        {
            map[slot.Name] = slot.Database is null
                ? new YamlMap { ["type"] = "physical" }
                : new YamlMap
                {
                    ["type"] = "logical",
                    ["database"] = slot.Database,
                    ["plugin"] = slot.Plugin!,
                };
        }
        return map;
    }

    private static YamlMap Parameters(PostgresTopology postgres)
    {
        YamlMap parameters = new()
        {
            ["password_encryption"] = "scram-sha-256",
            ["ssl"] = "on",
            ["ssl_ca_file"] = "/run/secrets/ca.crt",
            ["ssl_cert_file"] = "/run/secrets/server.crt",
            ["ssl_key_file"] = "/run/secrets/server.crt.key",
            ["ssl_min_protocol_version"] = "TLSv1.2",
            ["ssl_ciphers"] = TlsCiphers.Text,
        };
        foreach (PostgresParameter parameter in postgres.Parameters)
            parameters[parameter.Name] = parameter.Value;
        return parameters;
    }
}
