using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Secrets;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The manifest of the tests that rotate passwords, and the check of their result.</summary>
internal static class RotationCluster
{
    public const string Manifest =
        """{ "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "synchronousMode": "on" }, "postgres": { "roles": ["shop"] } }""";

    public static readonly string[] Own =
    [
        "superuser_password",
        "replication_password",
        "rewind_password",
        "restapi_password",
        "monitor_password",
        "pgbouncer_password",
        "haproxy_stats_password",
    ];

    /// <summary>Everybody has the same passwords, and nothing is left of the way there.</summary>
    /// <param name="changed">How many of the cluster's own have another Swarm secret.</param>
    public static void AssertSettled(InMemoryCluster cluster, int changed)
    {
        cluster.Settle();
        ClusterTopology topology = Topology(cluster);
        EnvFile env = Env(cluster);
        Assert.All(RolePassword.All(topology), r =>
            Assert.Equal(cluster.Roles.Passwords[r.Role], env[topology.Secrets.First(s => s.Target == r.Target).Variable])
        );
        Assert.DoesNotContain("_NEXT", File.ReadAllText(env.Path), StringComparison.Ordinal);
        Assert.DoesNotContain(CertificateLogins.SecondLookupRole, cluster.Roles.Passwords.Keys);
        Assert.False(CertificateLogins.AreOpen(cluster.Patroni.Dynamic, topology));
        foreach (SwarmService service in cluster.Swarm.Services)
        {
            foreach ((string file, string value) in cluster.Swarm.Objects.MountedBy(service.Spec!.TaskTemplate!.ContainerSpec!))
            {
                if (topology.Secrets.First(s => s.Target == file) is { Variable.Length: > 0 } secret && Own.Contains(secret.Key))
                    Assert.Equal(env[secret.Variable], value);
            }
        }
        Assert.Equal(
            changed,
            cluster.Swarm.Names.Count(n => Own.Any(o => n.StartsWith($"secret orders_{o}_v1.", StringComparison.Ordinal)))
        );
        Assert.Equal(
            Own.Length,
            cluster.Swarm.Names.Count(n => Own.Any(o => n.StartsWith($"secret orders_{o}_v1", StringComparison.Ordinal)))
        );
    }

    public static ClusterTopology Topology(InMemoryCluster cluster) => RenderedManifest.Of(cluster.Manifest).Topology;

    public static EnvFile Env(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return context.ReadEnv();
    }
}
