using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using Npgsql;

namespace HAPostgres.Runtime.Status;

/// <summary>Whether leader and replicas run with what the manifest states: parameters, checksums, TLS.</summary>
internal sealed class SettingsChecks(CommandContext context, Database database, IReadOnlyList<SwarmNode> nodes)
{
    private ClusterTopology Topology => context.Topology;

    public async Task<IReadOnlyList<Check>> RunAsync(CancellationToken cancel)
    {
        IReadOnlyList<Check>[] groups = await Task.WhenAll(ParametersAsync(cancel), LeaderAsync(cancel));
        return [.. groups.SelectMany(static g => g)];
    }

    private async Task<IReadOnlyList<Check>> ParametersAsync(CancellationToken cancel)
    {
        try
        {
            return Of(Topology, await ServerSettings.ReadAsync(context, cancel));
        }
        catch (DeployException e)
        {
            return [new Check("parameters", false, e.Message)];
        }
    }

    /// <returns>A check for each member of the manifest.</returns>
    internal static IReadOnlyList<Check> Of(ClusterTopology topology, ServerSettings seen) =>
        [
            .. topology.Patroni.Members.Select(m =>
                seen.Members.TryGetValue(m.Name, out IReadOnlyDictionary<string, ServerSetting>? settings)
                    ? Of(topology, m.Name, settings)
                    : new Check($"parameters of {m.Name}", false, seen.Unseen.GetValueOrDefault(m.Name, "no response"))
            ),
        ];

    private static Check Of(ClusterTopology topology, string member, IReadOnlyDictionary<string, ServerSetting> settings)
    {
        List<string> wrong = [];
        foreach (PostgresParameter parameter in topology.Postgres.Parameters)
        {
            if (!settings.TryGetValue(parameter.Name, out ServerSetting? actual))
                wrong.Add($"{parameter.Name} is unknown to the server");
            else if (!ParameterValue.Same(parameter.Value, actual.Type, actual.Unit, actual.Value))
                wrong.Add(
                    $"{parameter.Name} is {actual.Value}{actual.Unit?.Insert(0, " x ") ?? ""}, but the manifest specifies "
                        + $"{parameter.Value}{(actual.PendingRestart ? " (restart pending)" : "")}"
                );
        }
        return new Check(
            $"parameters of {member}",
            wrong.Count == 0,
            wrong.Count == 0 ? $"all {topology.Postgres.Parameters.Count} match the manifest" : string.Join("; ", wrong)
        );
    }

    private async Task<IReadOnlyList<Check>> LeaderAsync(CancellationToken cancel)
    {
        if (nodes.FirstOrDefault(n => n.Label($"{Topology.LabelPrefix}haproxy") == "true") is not { } proxy)
            return [new Check("settings", false, "no proxy host is available")];
        try
        {
            await using NpgsqlConnection leader = await database.OpenAsync(proxy.Address, Topology.HAProxy.PrimaryPort, cancel);
            const string ClientTls = "SELECT version FROM pg_stat_ssl WHERE pid = pg_backend_pid() AND ssl";
            const string ReplicationTls =
                "SELECT CASE WHEN bool_and(s.ssl) THEN 'TLS for all ' || count(*) ELSE 'plain' END FROM pg_stat_replication r "
                + "JOIN pg_stat_ssl s USING (pid)";
            List<Check> checks = [];
            await CheckAsync("data checksums", "SELECT current_setting('data_checksums')", "on");
            await CheckAsync("TLS to PostgreSQL", ClientTls, "TLS");
            if (Topology.Patroni.Members.Count > 1)
                await CheckAsync("TLS of replication", ReplicationTls, "TLS");
            return checks;

            async Task CheckAsync(string name, string sql, string prefix)
            {
                await using NpgsqlCommand command = new(sql, leader);
                string value = await command.ExecuteScalarAsync(cancel) as string ?? "none";
                checks.Add(new Check(name, value.StartsWith(prefix, StringComparison.Ordinal), value));
            }
        }
        catch (Exception e) when (Database.IsFailure(e, cancel))
        {
            return [new Check("settings", false, database.Explain(e))];
        }
    }
}
