using System.Text.Json;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>Runs <c>reload</c>, <c>restart</c>, <c>reinit</c> and <c>drill</c>.</summary>
internal sealed class MemberCommands : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string[] replicas = [.. LiveCluster.Hosts.Where(h => h != cluster.Leader)];
        Assert.Empty(await RestartedBy(cluster, "reload"));
        Assert.Equal(replicas, await RestartedBy(cluster, "restart", "--role", "replica", "--yes"));
        Assert.Matches(@"restart --role replica --yes.*\s+.exitCode.: 0", await cluster.Hapg("history", "--commands", "--json"));
        string member = $"patroni-{replicas[0]}";
        Assert.Equal([replicas[0]], await RestartedBy(cluster, "reinit", member, "--confirm", member));

        // Exit code 1 can mean that the machine was slower than the manifest's objective.
        ShellResult drill = await cluster.TryHapg("drill", "--only", "postgres", "--yes", "--json");
        JsonElement result = Assert.Single(LiveCluster.Json(drill).EnumerateArray());
        Assert.Equal(0, result.GetProperty("lostRows").GetInt32());
        Assert.Equal("", await cluster.Psql("hapostgres", "SELECT to_regclass('hapostgres_drill')"));
    }

    /// <returns>The hosts on which PostgreSQL has a new start time.</returns>
    private static async Task<string[]> RestartedBy(LiveCluster cluster, params string[] command)
    {
        string[] before = await StartTimes();
        await cluster.Hapg(command);
        string[] after = await StartTimes();
        return [.. LiveCluster.Hosts.Where((_, i) => before[i] != after[i])];

        Task<string[]> StartTimes() =>
            Task.WhenAll(LiveCluster.Hosts.Select(h => cluster.Psql("postgres", "SELECT pg_postmaster_start_time()", h)));
    }
}
