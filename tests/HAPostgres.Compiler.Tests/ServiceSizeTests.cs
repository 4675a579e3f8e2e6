using Xunit;

namespace HAPostgres;

/// <summary>Each service is sized for the hosts that run it.</summary>
public class ServiceSizeTests
{
    private const string Large = """ "memory": "32GB", "cpus": 16, "disk": "500GB" """;

    [Theory]
    [InlineData("""{ "name": "d", "memory": "8GB", "cpus": 1, "disk": "50GB" }""")]
    [InlineData("\"d\"")]
    public void A_host_without_a_member_does_not_size_PostgreSQL(string backupHost)
    {
        CompilationResult result = Samples.Compile(
            Manifest(backupHost, """ "postgres": { "parameters": { "shared_buffers": "8GB", "max_parallel_workers_per_gather": 8 } }, """)
        );
        Assert.DoesNotContain(result.Diagnostics, static d => d.Rule.Id != "HAPG9122");
        ClusterTopology topology = result.Topology!;
        Assert.Equal(("20GB", 16), Limits(topology.Patroni.Resources));
        Assert.Equal("100GB", topology.Postgres.FindParameter("max_slot_wal_keep_size")!.Value);
        Assert.Equal("50GB", $"{topology.Backup!.ArchiveQueue}");
        Assert.NotEqual(Sizing.FromManifest, Sizing.Of(topology).Single(static p => p.Name == "max_wal_size").Origin);
    }

    [Fact]
    public void The_other_services_are_sized_for_their_hosts()
    {
        ClusterTopology topology = Samples
            .Compile(Manifest("""{ "name": "d", "memory": "8GB", "cpus": 1 }""", """ "pgbouncer": { "hosts": ["a", "b"] }, """))
            .Topology!;
        Assert.Equal(("2GB", 1), Limits(topology.Etcd.Resources));
        Assert.Equal(("1GB", 2), Limits(topology.PgBouncer.Resources));
        Assert.Equal(("256MB", 0.5m), Limits(topology.HAProxy.Resources));
        Assert.Equal(("256MB", 0.5m), Limits(topology.Backup!.Resources));
    }

    [Theory]
    [InlineData("""{ "host": "c" }""", "1GB")]
    [InlineData("""{ "host": "c" }, { "s3": { "bucket": "orders", "endpoint": "s3.example" } }""", "256MB")]
    public void The_service_of_a_remote_repository_fits_every_host(string repositories, string limit) =>
        Assert.Equal(
            limit,
            $"{Samples.Compile(Manifest("""{ "name": "d", "memory": "8GB" }""", "", repositories)).Topology!.Backup!.Resources.MemoryLimit}"
        );

    private static (string Memory, decimal Cpus) Limits(ResourceTopology resources) => ($"{resources.MemoryLimit}", resources.CpuLimit);

    private static string Manifest(string fourth, string settings, string repositories = """{ "host": "d" }""") =>
        $$"""
            { "name": "orders", "hosts": [{ "name": "a", {{Large}} }, { "name": "b", {{Large}} }, { "name": "c", {{Large}} }, {{fourth}}],
              "patroni": { "members": ["a", "b", "c"] }, {{settings}} "backup": { "repositories": [{{repositories}}] } }
            """;
}
