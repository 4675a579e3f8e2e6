using Xunit;

namespace HAPostgres;

/// <summary>Limits that are derived keep everybody's connections apart, whatever the sizes.</summary>
public class ConnectionLimitTests
{
    [Theory]
    [InlineData("2GB", 3, 300)]
    [InlineData("4GB", 1, 600)]
    [InlineData("4GB", 3, 600)]
    [InlineData("4GB", 4, 600)]
    [InlineData("4GB", 5, 850)]
    [InlineData("8GB", 3, 1250)]
    [InlineData("256GB", 3, 2000)]
    public void Max_connections_follows_the_memory(string memory, int hosts, int expected) =>
        Assert.Equal(expected, ConnectionBudget.Of(Sized(memory, hosts)).MaxConnections);

    [Theory]
    [InlineData("4GB", 1)]
    [InlineData("4GB", 3)]
    [InlineData("8GB", 4)]
    [InlineData("4GB", 5)]
    [InlineData("32GB", 7)]
    public void One_address_gets_100_connections_on_each_port_and_leaves_some_for_others(string memory, int hosts)
    {
        ClusterTopology topology = Sized(memory, hosts);
        (HAProxyTopology proxy, PgBouncerTopology pool) = (topology.HAProxy, topology.PgBouncer);
        int ofRole = ConnectionBudget.Of(topology).PerRole;

        Assert.InRange(proxy.MaxConnectionsPerSource, 100, proxy.MaxDirectConnections - 10);
        Assert.InRange(proxy.MaxReplicaConnectionsPerSource, 100, proxy.MaxReplicaConnections - 10);
        Assert.InRange(pool.MaxConnectionsPerSource, 100, pool.SessionPoolSize!.Value - 5);
        Assert.InRange(pool.SessionPoolSize.Value, 100, Math.Min(pool.MaxDatabaseConnections, new PoolerLimits(topology).OfAnyRole));
        Assert.InRange(hosts * proxy.MaxConnectionsPerSource, 100, ofRole - 10);
        Assert.InRange(hosts * pool.MaxConnectionsPerSource, 100, ofRole - 100);
        Assert.Equal((100, 100), (proxy.ClientPoolSize, topology.ClientPoolSizeOf("app")));
    }

    [Theory]
    [InlineData("false", 194)]
    [InlineData("true", 169)]
    public void Only_read_pools_take_connections_of_the_replicas(string readPools, int expected)
    {
        HAProxyTopology proxy = Compile($$""" "pgbouncer": { "readPools": {{readPools}} } """).HAProxy;

        Assert.Equal((169, expected), (proxy.MaxDirectConnections, proxy.MaxReplicaConnections));
    }

    [Theory]
    [InlineData(""" "pgbouncer": { "poolMode": "transaction" } """)]
    [InlineData(""" "postgres": { "roles": [{ "name": "app", "poolMode": "transaction" }] } """)]
    public void An_address_can_have_many_clients_in_transaction_pooling(string sections) =>
        Assert.Equal(5000, Compile(sections).PgBouncer.MaxConnectionsPerSource);

    [Theory]
    [InlineData(""" "roles": [{ "name": "app", "connectionLimit": 90 }] """, 15)]
    [InlineData(""" "roles": ["app"], "databases": [{ "name": "shop", "connectionLimit": 120 }] """, 20)]
    [InlineData(""" "roles": [{ "name": "app", "poolSize": 10 }] """, 5)]
    public void The_pool_of_an_application_fits_into_the_limits_of_its_sessions(string postgres, int expected) =>
        Assert.Equal(expected, Compile($$""" "postgres": { {{postgres}} } """).ClientPoolSizeOf("app"));

    [Fact]
    public void Postgresql_15_has_no_reserve_but_the_superusers() =>
        Assert.Null(Compile(""" "postgres": { "version": 15 } """).Postgres.FindParameter("reserved_connections"));

    [Theory]
    [InlineData("")]
    [InlineData(""" "postgres": { "version": 15 } """)]
    [InlineData(""" "postgres": { "parameters": { "max_connections": 100 } } """)]
    [InlineData(""" "postgres": { "parameters": { "max_connections": 1000 } }, "pgbouncer": { "expectedPools": 12 } """)]
    [InlineData(""" "postgres": { "parameters": { "max_connections": 98 } } """)]
    [InlineData(""" "haproxy": { "hosts": ["a", "b"] }, "pgbouncer": { "hosts": ["a", "b"] } """)]
    [InlineData(""" "haproxy": { "maxConnections": 60 } """)]
    public void Direct_connections_of_all_proxies_leave_those_of_pools_reserve_and_patroni(string sections)
    {
        ClusterTopology topology = Compile(sections);
        var budget = ConnectionBudget.Of(topology);
        HAProxyTopology proxy = topology.HAProxy;

        Assert.True(
            (proxy.Hosts.Count * proxy.MaxDirectConnections) + budget.Pooled + budget.Reserved + ConnectionBudget.Patroni
                <= budget.MaxConnections
        );
        Assert.True(proxy.MaxConnectionsPerSource < proxy.MaxDirectConnections);
        Assert.True((2 * proxy.PortConnections) + proxy.PoolConnections == proxy.MaxConnections);
        Assert.True(proxy.MaxDirectConnections <= proxy.PortConnections);
        // A role that takes all that it may leaves something for others.
        Assert.True(budget.LimitOf(topology.Postgres.Roles[0]) < budget.MaxConnections - budget.Reserved);
    }

    [Fact]
    public void A_pooler_without_read_pools_needs_no_connections_of_the_proxy() =>
        Assert.Equal(10, Compile(""" "haproxy": { "maxConnections": 20 } """).HAProxy.PoolConnections);

    [Fact]
    public void The_reserve_makes_no_manifest_invalid_that_was_valid_without_it() =>
        Assert.Equal(
            "2",
            Compile(""" "postgres": { "parameters": { "max_connections": 100 } } """).Postgres.FindParameter("reserved_connections")?.Value
        );

    private static ClusterTopology Sized(string memory, int hosts)
    {
        var list = Enumerable.Range(1, hosts).Select(i => $$"""{ "name": "db{{i}}", "memory": "{{memory}}", "cpus": 2 }""");
        string loss = hosts == 1 ? """, "objectives": { "dataLoss": "some" }""" : "";
        return Samples.Compile($$"""{ "name": "orders", "hosts": [{{string.Join(',', list)}}]{{loss}} }""").Topology!;
    }

    private static ClusterTopology Compile(string sections)
    {
        CompilationResult result = ManifestCompiler.Compile(
            new ManifestFile(
                "cluster.hapg.json",
                $$"""{ "name": "orders", "hosts": ["a", "b", "c"]{{(sections.Length > 0 ? "," : "")}}{{sections}}, {{Samples.NoBackup}} }"""
            )
        );
        Assert.Empty(result.Diagnostics);
        return result.Topology!;
    }
}
