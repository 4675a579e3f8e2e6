using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class OwnedParameterRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3002", "Parameter is managed by Patroni or HAPostgres", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        // A block that is pasted from postgresql.conf is one mistake.
        foreach (
            IGrouping<string, KeyValuePair<string, string>> owned in Overwritten(context)
                .GroupBy(static o => o.Owner, static o => o.Parameter)
        )
        {
            KeyValuePair<string, string>[] parameters = [.. owned];
            string[] instead = [.. parameters.Where(static p => s_instead.ContainsKey(p.Key)).Select(static p => s_instead[p.Key])];
            string use = instead.Length > 0 ? $", and use {string.Join(", ", instead)}" : "";
            string names = string.Join(", ", parameters.Select(static p => p.Key));
            string? own = Own(names, context.Topology);
            context.ReportUnusable(
                Descriptor,
                fix =>
                    parameters.Length > 1
                        ? $"the parameters {names} are managed by {owned.Key}. Other values are overwritten or break the cluster. "
                            + $"{fix.First(Fixes.RemoveStated(context, parameters.Select(static p => p.Key)))}{use}"
                        : $"the parameter {names} is \"{parameters[0].Value}\", but it is managed by {owned.Key}"
                            + (own is null or "" ? "" : $". The managed value is \"{own}\"")
                            + $". Any other value is overwritten or breaks the cluster. {fix.RemoveParameter(parameters[0].Key)}{use}",
                [.. parameters.Select(static p => $"postgres.parameters.{p.Key}")]
            );
        }
    }

    private static IEnumerable<(string Owner, KeyValuePair<string, string> Parameter)> Overwritten(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        foreach (KeyValuePair<string, string> parameter in context.Manifest.Postgres.Parameters)
        {
            if (!s_owners.TryGetValue(parameter.Key, out string? owner))
            {
                if (topology.Backup is null || !s_archiving.Contains(parameter.Key))
                    continue;
                owner = "HAPostgres if backups are configured";
            }
            // A value that is in force anyway is no mistake.
            if (
                Own(parameter.Key, topology) is not string own
                || Read(parameter.Key, own, topology) != Read(parameter.Key, parameter.Value, topology)
            )
                yield return (owner, parameter);
        }
    }

    /// <summary>What the parameter is in the running cluster; null where that changes with the cluster's state.</summary>
    private static string? Own(string name, ClusterTopology topology) =>
        name.ToLowerInvariant() switch
        {
            "archive_command" => Resolving.ParameterDefaults.ArchiveCommand,
            "archive_library" => "",
            "archive_mode" => "always",
            "archive_timeout" => topology.Objectives.RecoveryPoint.ToString(),
            "cluster_name" => topology.Patroni.Scope,
            "data_directory" => "/var/lib/postgresql/data",
            "hot_standby" or "ssl" or "wal_log_hints" => "on",
            "listen_addresses" => "0.0.0.0",
            "port" => topology.Postgres.Port.ToString(System.Globalization.CultureInfo.InvariantCulture),
            "ssl_ca_file" => "/run/secrets/ca.crt",
            "ssl_cert_file" => "/run/secrets/server.crt",
            "ssl_key_file" => "/run/secrets/server.crt.key",
            "unix_socket_directories" => "/run/postgresql",
            "config_file" or "hba_file" or "ident_file" or "primary_conninfo" or "primary_slot_name" => null,
            "synchronized_standby_slots" or "synchronous_standby_names" => null,
            string other => ParameterCatalog.Of(topology.Postgres.Version)?.Find(other)?.BuiltIn,
        };

    /// <summary>As PostgreSQL shows it.</summary>
    private static string Read(string name, string value, ClusterTopology topology) =>
        value is "*" ? "0.0.0.0"
        : value is "/var/run/postgresql" ? "/run/postgresql"
        : ParameterCatalog.Of(topology.Postgres.Version)?.Find(name) is ParameterFacts facts
            ? ParameterJudge.Judge(facts, topology.Postgres.Version, value).Setting ?? value
        : value;

    private static readonly Dictionary<string, string> s_instead = new(StringComparer.OrdinalIgnoreCase)
    {
        ["archive_timeout"] = "objectives.recoveryPoint",
        ["cluster_name"] = "patroni.scope",
        ["data_directory"] = "patroni.dataDirectory",
        ["hba_file"] = "postgres.hba",
        ["port"] = "pgbouncer.port, haproxy.primaryPort and haproxy.replicasPort for the published ports",
        ["synchronous_standby_names"] = "patroni.synchronousMode",
    };

    /// <summary>Where the cluster has a backup.</summary>
    private static readonly HashSet<string> s_archiving = new(StringComparer.OrdinalIgnoreCase)
    {
        "archive_command",
        "archive_library",
        "archive_mode",
        "archive_timeout",
    };

    private const string Patroni = "Patroni, based on the cluster state";

    private const string Product = "HAPostgres, based on the topology";

    private const string Docker = "HAPostgres, which sends the PostgreSQL log to Docker";

    /// <summary>
    /// What is said of log files (log_filename …) does nothing while the collector is off, here as everywhere.
    /// Patroni's CMDLINE_OPTIONS and "rules for parameters" (its manual, "Dynamic configuration"); CloudNativePG's fixed parameters.
    /// </summary>
    private static readonly Dictionary<string, string> s_owners = new(StringComparer.OrdinalIgnoreCase)
    {
        ["archive_cleanup_command"] = Patroni,
        ["bonjour"] = Product,
        ["bonjour_name"] = Product,
        ["cluster_name"] = Patroni,
        ["config_file"] = Product,
        ["data_directory"] = Product,
        ["external_pid_file"] = Product,
        ["hba_file"] = Product,
        ["hot_standby"] = Patroni,
        ["ident_file"] = Product,
        ["listen_addresses"] = Product,
        ["log_destination"] = Docker,
        ["logging_collector"] = Docker,
        ["port"] = Product,
        ["primary_conninfo"] = Patroni,
        ["primary_slot_name"] = Patroni,
        ["promote_trigger_file"] = Patroni,
        ["recovery_end_command"] = Patroni,
        ["recovery_target"] = Patroni,
        ["recovery_target_action"] = Patroni,
        ["recovery_target_inclusive"] = Patroni,
        ["recovery_target_lsn"] = Patroni,
        ["recovery_target_name"] = Patroni,
        ["recovery_target_time"] = Patroni,
        ["recovery_target_timeline"] = Patroni,
        ["recovery_target_xid"] = Patroni,
        ["restore_command"] = Patroni,
        ["ssl"] = Product,
        ["ssl_ca_file"] = Product,
        ["ssl_cert_file"] = Product,
        ["ssl_crl_dir"] = Product,
        ["ssl_crl_file"] = Product,
        ["ssl_dh_params_file"] = Product,
        ["ssl_key_file"] = Product,
        ["ssl_passphrase_command"] = Product,
        ["ssl_passphrase_command_supports_reload"] = Product,
        ["synchronized_standby_slots"] = "HAPostgres, which lists the slots of the current replicas",
        ["synchronous_standby_names"] = "Patroni, which selects the synchronous replicas",
        ["unix_socket_directories"] = Product,
        ["unix_socket_group"] = Product,
        ["unix_socket_permissions"] = Product,
        ["wal_log_hints"] = "Patroni, which enables it for pg_rewind",
    };
}
