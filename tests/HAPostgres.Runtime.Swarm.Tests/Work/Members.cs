namespace HAPostgres.Cluster.Work;

/// <summary>Runs programs in a member's container, without a proxy or pooler.</summary>
internal static class Members
{
    public static async Task<ShellResult> Exec(DeployedCluster cluster, string host, params string[] command)
    {
        Lab lab = cluster.Swarm.Lab;
        string member = cluster.Topology.Patroni.Members.Single(m => m.Host == host).Name;
        return await lab.Docker(host, ["exec", await lab.Container(host, $"{cluster.Topology.Name}_{member}"), .. command]);
    }

    /// <summary>Runs SQL as the superuser, in the database postgres.</summary>
    public static Task<ShellResult> Query(DeployedCluster cluster, string host, string sql) =>
        Exec(cluster, host, "psql", "--no-psqlrc", "--quiet", "--tuples-only", "--no-align", $"--command={sql}");
}
