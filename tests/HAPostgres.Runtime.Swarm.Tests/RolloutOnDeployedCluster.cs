using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Edits of the running example, which it does not have afterwards.</summary>
public abstract class RolloutOnDeployedCluster(DeployedCluster cluster) : IAsyncDisposable
{
    /// <summary>A bound against hanging.</summary>
    private protected static TimeSpan Bound { get; } = TimeSpan.FromMinutes(4);

    private protected DeployedCluster Cluster { get; } = cluster;

    /// <summary>The next test finds the example as it is in the repository.</summary>
    public async ValueTask DisposeAsync()
    {
        (await Cluster.Swarm.Deploy("deploy", "--yes")).Succeeded();
        GC.SuppressFinalize(this);
    }

    private protected string Primary => Cluster.ConnectionString(Cluster.Topology.HAProxy.PrimaryPort);

    private protected string Pool => Cluster.ConnectionString(Cluster.Topology.PgBouncer.Port);

    private protected Task<ShellResult> DeployAsync(ArtifactsVariant artifacts, params string[] more) =>
        Cluster.Swarm.Run(artifacts, ["deploy", "--yes", .. more]);

    private protected async Task NoChangeAsync(ArtifactsVariant artifacts)
    {
        ShellResult plan = await Cluster.Swarm.Run(artifacts, "plan");
        Assert.True(plan.ExitCode == 0, plan.Output);
    }

    /// <summary>Containers of Patroni that run, on all hosts.</summary>
    private protected async Task<string[]> TasksAsync()
    {
        List<string> ids = [];
        foreach (string host in Cluster.Topology.Hosts.Select(static h => h.Name))
            ids.AddRange(await Cluster.Swarm.Lab.Containers(host, $"{Cluster.Topology.Name}_patroni-{host}"));
        return [.. ids];
    }

    private protected async Task<string?> ScalarAsync(string query)
    {
        await using NpgsqlConnection connection = new(Primary);
        await connection.OpenAsync();
        await using NpgsqlCommand command = new(query, connection);
        return (await command.ExecuteScalarAsync())?.ToString();
    }

    private protected static void Note(string what, MeasuringWriter writer) =>
        Measured.Note(
            $"{what}, writes through the pool: longest gap {writer.LongestGap.TotalSeconds:0.0} s, "
                + $"{writer.Failed} statements failed, {writer.AcknowledgedIds.Count} rows acknowledged"
        );
}
