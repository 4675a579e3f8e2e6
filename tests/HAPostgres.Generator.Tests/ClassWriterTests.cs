using System.Reflection;
using System.Text.RegularExpressions;
using HAPostgres.Artifacts;
using Npgsql;
using Xunit;

namespace HAPostgres.Generator;

public class ClassWriterTests
{
    [Fact]
    public void Members_are_constants_under_their_hosts_names()
    {
        Assembly assembly = GeneratedCode.Load(GeneratedCode.Write(Samples.Cluster("saasodoo-db-infra", "node1", "node2", "node3")));

        Assert.Equal("node1", assembly.Constant("Acme.SaasodooDbInfra+Members+Node1", "Host"));
        Assert.Equal("patroni-node1", assembly.Constant("Acme.SaasodooDbInfra+Members+Node1", "Name"));
        Assert.Equal("patroni-node1.saasodoo-db-infra.internal", assembly.Constant("Acme.SaasodooDbInfra+Members+Node1", "DnsName"));
        Assert.Equal("/var/lib/patroni/node2", assembly.Constant("Acme.SaasodooDbInfra+Members+Node2", "DataDirectory"));
        Assert.Equal("etcd3-data", assembly.Constant("Acme.SaasodooDbInfra+Members+Etcd+Node3", "Volume"));
    }

    [Fact]
    public void The_digest_is_that_of_the_topology()
    {
        ClusterTopology topology = Samples.Cluster("orders", "a", "b", "c");

        Assembly assembly = GeneratedCode.Load(GeneratedCode.Write(topology));

        Assert.Equal(TopologyDigest.Of(topology), assembly.Constant("Acme.Orders", "Digest"));
    }

    [Fact]
    public void Secrets_are_names()
    {
        Assembly assembly = GeneratedCode.Load(GeneratedCode.Write(Samples.Cluster("orders", "a")));

        Assert.Equal("orders_superuser_password_v1", assembly.Constant("Acme.Orders+Secrets", "Superuser"));
        Assert.Equal(
            ["Superuser", "RestApi", "RoleShop", "CaCertificate", "PostgresqlKey"],
            assembly.GetType("Acme.Orders+Secrets")!.GetFields().Select(static f => f.Name)
        );
    }

    /// <summary>Names that the class or its members have, too.</summary>
    [Theory]
    [InlineData("orders", "Orders", "Databases")]
    [InlineData("databases", "Databases", "Databases_")]
    public void Databases_are_there_as_their_owners_use_them(string cluster, string className, string nested)
    {
        ClusterTopology topology = ManifestCompiler
            .Compile(
                new(
                    "cluster.hapg.json",
                    $$"""
                    {
                      "name": "{{cluster}}", "hosts": ["a", "b", "c"],
                      "postgres": {
                        "roles": ["app", "report"],
                        "databases": [{ "name": "topology", "owner": "app" }, { "name": "databases", "owner": "app" }, { "name": "orders", "owner": "report" }]
                      }
                    }
                    """
                )
            )
            .Topology!;

        Assembly assembly = GeneratedCode.Load([
            .. GeneratedCode.Write(topology),
            "namespace Acme; public static class Use { public static HAPostgres.ClusterDatabase Report => "
                + $"{className}.{nested}.Topology.As({className}.Roles.Report); }}",
        ]);

        Type databases = assembly.GetType($"Acme.{className}+{nested}")!;
        ClusterDatabase[] found = [.. databases.GetProperties().Select(static p => (ClusterDatabase)p.GetValue(null)!)];
        Assert.Equal(["topology as app", "databases as app", "orders as report"], found.Select(static d => $"{d.Name} as {d.Role.Name}"));
        Assert.All(found, d => Assert.Equal((topology, RecoveryEstimate.Of(topology).HostLost), (d.Cluster, d.LongestFailover)));
        var report = (ClusterDatabase)assembly.GetType("Acme.Use")!.GetProperty("Report")!.GetValue(null)!;
        Assert.Equal(("topology", "report"), (report.Name, report.Role.Name));
    }

    [Theory]
    [InlineData("Pool", 16432, "a,b,c")]
    [InlineData("Primary", 15000, "a,b,c")]
    [InlineData("Replicas", 15001, "a,b,c")]
    // What no host publishes is reached on the application network.
    [InlineData("Pool", 6432, "pgbouncer.orders.internal")]
    [InlineData("Primary", 5000, "haproxy.orders.internal")]
    [InlineData("Replicas", 5001, "haproxy.orders.internal")]
    public void Npgsql_reads_the_connection_string_of_an_endpoint(string endpoint, int port, string hosts)
    {
        const string Password = "p;w='\"= {0} é\\";
        ClusterTopology topology = Samples.Cluster("orders", "a", "b", "c");
        bool unpublished = hosts != "a,b,c";
        topology = topology with
        {
            PgBouncer = topology.PgBouncer with { Port = 16432, Unpublished = unpublished },
            HAProxy = topology.HAProxy with { PrimaryPort = 15000, ReplicasPort = 15001, Unpublished = unpublished },
        };
        Assembly assembly = GeneratedCode.Load(GeneratedCode.Write(topology));
        string type = $"Acme.Orders+Endpoints+{endpoint}";

        string text = assembly.Call<string>(type, "UnverifiedConnectionString", "shop", "app", Password);

        NpgsqlConnectionStringBuilder read = new(text);
        Assert.Equal(port, assembly.Constant(type, "Port"));
        Assert.Equal((hosts, port, "shop", "app", Password), (read.Host, read.Port, read.Database, read.Username, read.Password));
        Assert.Equal((SslMode.Require, true), (read.SslMode, read.LoadBalanceHosts));
        Assert.Equal(endpoint == "Pool", read.NoResetOnClose);
        // A failover ends the sessions through every host. By default Npgsql then has "no suitable host" for ten seconds.
        Assert.Equal((1, 5), (read.HostRecheckSeconds, read.Timeout));
        using NpgsqlDataSource source = NpgsqlDataSource.Create(text); // refuses what only a plain connection would take
    }

    [Theory]
    [InlineData("Pool")]
    [InlineData("Primary")]
    [InlineData("Replicas")]
    public void The_connection_string_verifies_the_server_s_name_or_there_is_none(string endpoint)
    {
        Assembly assembly = GeneratedCode.Load(GeneratedCode.Write(Samples.Cluster("orders", "a", "b")));
        string type = $"Acme.Orders+Endpoints+{endpoint}";

        NpgsqlConnectionStringBuilder read = new(
            assembly.Call<string>(type, "ConnectionString", "shop", "app", "x", "/run/secrets/ca.crt")
        );

        Assert.Equal((SslMode.VerifyFull, "/run/secrets/ca.crt"), (read.SslMode, read.RootCertificate));
        // Neither a default value nor null turns the verification off.
        MethodInfo method = Assert.Single(assembly.GetType(type)!.GetMethods(), static m => m.Name == "ConnectionString");
        Assert.All(method.GetParameters(), static p => Assert.False(p.IsOptional, p.Name));
        Exception refused = Assert.ThrowsAny<Exception>(() => assembly.Call<string>(type, "ConnectionString", "shop", "app", "x", null!));
        Assert.Equal("rootCertificate", Assert.IsType<ArgumentNullException>(refused.GetBaseException()).ParamName);
    }

    [Theory]
    [InlineData("session", "transaction")]
    [InlineData("session", "session")]
    [InlineData("transaction", "session")]
    [InlineData("transaction", "statement")]
    public void The_rendered_README_has_the_same_connection_string(string poolMode, string ofRole)
    {
        string manifest = $$"""
            {
              "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "{{poolMode}}" },
              "postgres": {
                "roles": ["jobs", { "name": "app", "poolMode": "{{ofRole}}" }],
                "databases": [{ "name": "shop", "owner": "app" }]
              }
            }
            """;
        ClusterTopology topology = ManifestCompiler.Compile(new("cluster.hapg.json", manifest)).Topology!;

        string readme = ArtifactRenderer.Render(topology).Single(static a => a.RelativePath == "README.md").Text;

        Assembly assembly = GeneratedCode.Load(GeneratedCode.Write(topology));
        string generated = assembly.Call<string>("Acme.Orders+Endpoints+Pool", "ConnectionString", "shop", "app", "…", "tls/ca.crt");
        string rendered = readme.Split('\n').Single(static line => line.StartsWith("Host=", StringComparison.Ordinal));
        Assert.True(new NpgsqlConnectionStringBuilder(generated).EquivalentTo(new NpgsqlConnectionStringBuilder(rendered)), rendered);
        Assert.Equal(ofRole != "session", new NpgsqlConnectionStringBuilder(generated).NoResetOnClose);
        string others = assembly.Call<string>("Acme.Orders+Endpoints+Pool", "ConnectionString", "shop", "jobs", "…", "tls/ca.crt");
        Assert.Equal(poolMode != "session", new NpgsqlConnectionStringBuilder(others).NoResetOnClose);
    }

    [Fact]
    public void A_connection_string_asks_for_no_more_than_the_pool_of_its_role_has()
    {
        const string Manifest = """
            {
              "name": "orders", "hosts": ["a", "b", "c"],
              "postgres": {
                "roles": ["shop", { "name": "app", "poolSize": 8 }, { "name": "jobs", "poolSize": 1 }, { "name": "web", "poolMode": "transaction" }],
                "databases": [{ "name": "shop", "owner": "app" }]
              }
            }
            """;
        ClusterTopology topology = ManifestCompiler.Compile(new("cluster.hapg.json", Manifest)).Topology!;
        Assembly assembly = GeneratedCode.Load(GeneratedCode.Write(topology));

        NpgsqlConnectionStringBuilder[] read =
        [
            .. topology.Postgres.Roles.Select(r => new NpgsqlConnectionStringBuilder(
                assembly.Call<string>("Acme.Orders+Endpoints+Pool", "ConnectionString", "shop", r.Name, "x", "ca.crt")
            )),
        ];

        // Half of what the role's pool has, and in transaction pooling not less for that.
        Assert.Equal([100, 4, 1, 100], read.Select(static r => r.MaxPoolSize));
        Assert.Equal([false, false, false, true], read.Select(static r => r.NoResetOnClose));
        Assert.Contains(
            "Maximum Pool Size=4;",
            ArtifactRenderer.Render(topology).Single(static a => a.RelativePath == "README.md").Text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_class_names_the_parameters_that_the_pooling_module_permits()
    {
        const string Manifest = """{ "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "transaction" } }""";
        ClusterTopology topology = ManifestCompiler.Compile(new("cluster.hapg.json", Manifest)).Topology!;
        Assembly assembly = GeneratedCode.Load(GeneratedCode.Write(topology));
        string module = ArtifactRenderer.Render(topology).Single(static a => a.RelativePath == "images/patroni/pooling/parameters.c").Text;

        Assert.Equal((int)PoolMode.Transaction, assembly.Constant("Acme.Orders+Endpoints+Pool", "Mode"));
        Assert.Equal(
            Regex.Match(module, @"tracked\[\] = \{(?:\s*""(\w+)"",)+").Groups[1].Captures.Select(static c => c.Value),
            ((string)assembly.Constant("Acme.Orders+Endpoints+Pool", "KeptSettings")!).Split(',')
        );
    }

    [Fact]
    public void Constants_serve_in_attributes_and_switches() =>
        GeneratedCode.Load([
            .. GeneratedCode.Write(Samples.Cluster("orders", "a", "b")),
            """
            namespace Acme;
            [System.ComponentModel.Description(Orders.Members.A.Host)]
            public static class Consumer
            {
                public static int Use(int port) => port switch { Orders.Endpoints.Pool.Port => 1, Orders.Endpoints.Stats.Port => 2, _ => 3 };
                public static string Connect(string password) => Orders.Endpoints.Replicas.ConnectionString(database: "shop", username: "app", password, "ca.crt");
            }
            """,
        ]);

    [Theory]
    [InlineData("topology")]
    [InlineData("members")]
    [InlineData("system")]
    [InlineData("cluster-topology")]
    [InlineData("1st")]
    [InlineData("to-string")]
    [InlineData("sections")]
    public void Whatever_the_cluster_is_called_the_class_compiles(string name) =>
        GeneratedCode.Load(GeneratedCode.Write(Samples.Cluster(name, "a", "b", "c")));

    [Fact]
    public void Whatever_the_hosts_are_called_the_class_compiles() =>
        GeneratedCode.Load(
            GeneratedCode.Write(
                Samples.Cluster(
                    "orders",
                    "1",
                    "a-b",
                    "a_b",
                    "a.b",
                    "AB",
                    "class",
                    "etcd",
                    "members",
                    "host",
                    "name",
                    "dns-name",
                    "data-directory",
                    "volume",
                    "equals",
                    "to-string",
                    "system",
                    "string",
                    "endpoints",
                    "orders",
                    "😀",
                    "\u0661",
                    "x<&>\"\n*/",
                    "same",
                    "same"
                )
            )
        );

    [Fact]
    public void Types_of_the_project_with_the_same_names_do_not_matter() =>
        GeneratedCode.Load([
            .. GeneratedCode.Write(Samples.WithEverySet() with { Name = "orders" }),
            "namespace Acme; public class Duration; public class ByteSize; public class EquatableArray; public class ClusterTopology; "
                + "public class HAPostgres; public class System;",
        ]);

    [Theory]
    [InlineData("")]
    [InlineData("my-app.class")]
    [InlineData("HAPostgres")]
    public void Whatever_the_project_is_called_the_class_compiles(string rootNamespace) =>
        GeneratedCode.Load(GeneratedCode.Write(Samples.Cluster("orders", "a"), rootNamespace));
}
