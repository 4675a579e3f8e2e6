using System.Data.Common;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Where connections go to, by the manifest and by the configuration of the application.</summary>
public sealed class EndpointTests
{
    [Fact]
    public async Task The_manifest_says_where_to_connect()
    {
        await using HAPostgresDataSource shop = new(Servers.Shop, new() { Password = "x", RootCertificate = "/etc/ca.crt" });

        NpgsqlConnectionStringBuilder pool = new(shop.Pool.ConnectionString);
        Assert.Equal(("a,b,c", true), (pool.Host, pool.LoadBalanceHosts));
        Assert.Equal(
            (6432, "shop", "shop", SslMode.VerifyFull, "/etc/ca.crt"),
            (pool.Port, pool.Database, pool.Username, pool.SslMode, pool.RootCertificate)
        );
        Assert.Equal(Servers.Shop.Cluster.PgBouncer.ClientPoolSize, pool.MaxPoolSize);
        Assert.Equal(5000, new NpgsqlConnectionStringBuilder(shop.Leader.ConnectionString).Port);
        Assert.Equal(5001, new NpgsqlConnectionStringBuilder(shop.Replicas.ConnectionString).Port);
    }

    [Fact]
    public async Task On_the_application_network_ports_are_those_of_the_containers_whatever_the_hosts_publish()
    {
        ClusterTopology cluster = Servers.Shop.Cluster;
        ClusterTopology published = cluster with
        {
            PgBouncer = cluster.PgBouncer with { Port = 16432 },
            HAProxy = cluster.HAProxy with { PrimaryPort = 15000, ReplicasPort = 15001 },
        };
        Endpoints endpoints = new(
            Servers.Shop with
            {
                Cluster = published,
            },
            new() { Password = "x", RootCertificate = "/etc/ca.crt" },
            null
        )
        {
            IsBeside = static name => name.EndsWith(".orders.internal", StringComparison.Ordinal),
        };
        Log log = new(Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance, "orders");

        Assert.Equal(("pgbouncer.orders.internal", 6432), await PlaceAsync(endpoints.Pool(log)));
        Assert.Equal(("haproxy.orders.internal", 5000), await PlaceAsync(endpoints.Leader(log)));
        Assert.Equal(("haproxy.orders.internal", 5001), await PlaceAsync(endpoints.Replicas(log)));

        static async Task<(string?, int)> PlaceAsync(HostsDataSource source)
        {
            await using HostsDataSource _ = source;
            NpgsqlConnectionStringBuilder text = new(source.ConnectionString);
            return (text.Host, text.Port);
        }
    }

    /// <summary>Also before the application is on that network: its error names the right place then.</summary>
    [Fact]
    public async Task What_no_host_publishes_is_looked_for_on_the_application_network()
    {
        ClusterTopology cluster = Servers.Shop.Cluster;
        Endpoints endpoints = new(
            Servers.Shop with
            {
                Cluster = cluster with { PgBouncer = cluster.PgBouncer with { Port = 16432, Unpublished = true } },
            },
            new() { Password = "x", RootCertificate = "/etc/ca.crt" },
            null
        )
        {
            IsBeside = static _ => false,
        };
        Log log = new(Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance, "orders");
        await using HostsDataSource pool = endpoints.Pool(log),
            leader = endpoints.Leader(log);
        Assert.Contains("pgbouncer.orders.internal;Port=6432", pool.ConnectionString, StringComparison.Ordinal);
        Assert.DoesNotContain("internal", leader.ConnectionString, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_configuration_of_an_application_comes_first()
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(
            new Dictionary<string, string?>
            {
                ["HAPostgres:orders:Hosts"] = "staging",
                ["HAPostgres:orders:RootCertificate"] = "/etc/staging.crt",
                ["HAPostgres:orders:Password"] = "x",
                ["HAPostgres:orders:MaxWait"] = "00:00:07",
            }
        );
        builder.AddHAPostgres(Servers.Shop);
        builder.AddHAPostgres(Servers.Shop with { Name = "stock" });
        await using ServiceProvider services = builder.Services.BuildServiceProvider();

        HAPostgresDataSource shop = services.GetRequiredService<HAPostgresDataSource>();
        NpgsqlConnectionStringBuilder pool = new(shop.Pool.ConnectionString);
        Assert.Equal(("staging", 6432, "/etc/staging.crt", "shop"), (pool.Host, pool.Port, pool.RootCertificate, pool.Database));
        Assert.Same(shop.Pool, services.GetRequiredService<DbDataSource>());
        Assert.Contains(
            "Database=stock",
            services.GetRequiredKeyedService<DbDataSource>("stock").ConnectionString,
            StringComparison.Ordinal
        );
        Assert.NotNull(services.GetRequiredService<HealthCheckService>());
    }

    [Fact]
    public void Hosts_with_ports_are_refused_since_each_has_three() =>
        Assert.Contains(
            "without ports",
            Assert.Throws<ArgumentException>(static () => new HAPostgresDataSource(Servers.Shop, new() { Hosts = "a:6432" })).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_missing_secret_is_reported_by_the_first_connection()
    {
        await using HAPostgresDataSource shop = new(Servers.Shop, new() { Hosts = "127.0.0.1" }, configure: static npgsql =>
            npgsql.ConnectionStringBuilder.Port = 1
        );
        Assert.NotNull(shop.Pool.DataSource);

        InvalidOperationException missing = await Assert.ThrowsAsync<InvalidOperationException>(() => shop.RunAsync("SELECT 1"));

        Assert.Equal(
            "Cannot connect to cluster 'orders': /run/secrets/ca.crt or /run/secrets/orders_ca.crt_v1 does not exist. Mount the secret, "
                + "or set HAPostgres:orders:RootCertificate to another file. For a local server, set HAPostgres:orders:ConnectionString or run 'hapg dev up'.",
            missing.Message
        );
    }
}
