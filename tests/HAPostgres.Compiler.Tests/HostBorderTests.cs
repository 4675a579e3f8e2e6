using Xunit;

namespace HAPostgres;

/// <summary>The limits of the rules that depend on the sizes and failure domains of hosts.</summary>
public class HostBorderTests
{
    private const string Pair = """ "patroni": { "members": ["a", "b"], "synchronousModeStrict": true } """;

    [Fact]
    public void Reservations_may_take_a_hosts_last_processor()
    {
        Assert.Empty(Reserve("3.25").Diagnostics);
        Assert.Equal("HAPG7005", Assert.Single(Reserve("3.26").Diagnostics).Rule.Id);

        // The other three reserve a quarter of their limit of 1 each.
        static CompilationResult Reserve(string cpus) =>
            Samples.Compile(
                $$"""
                { "name": "orders", "hosts": ["a", "b", { "name": "c", "cpus": 4 }],
                  "patroni": { "resources": { "limits": { "cpus": 4 }, "reservations": { "cpus": {{cpus}} } } }, {{Samples.NoBackup}} }
                """
            );
    }

    /// <summary>A limit that follows from hosts of 2GB holds 3128 clients, and that of 8GB more than anybody has.</summary>
    [Theory]
    [InlineData("2GB", 3128, 0)]
    [InlineData("2GB", 3129, 1)]
    [InlineData("8GB", 100_000, 0)]
    public void A_pooler_has_memory_for_the_clients_that_may_come(string memory, int clients, int findings) =>
        Assert.Equal(
            Enumerable.Repeat("HAPG7041", findings),
            Samples
                .Compile(
                    $$"""
                    { "name": "orders", "pgbouncer": { "maxClientConnections": {{clients}} }, {{Samples.NoBackup}},
                      "hosts": [{ "name": "a", "memory": "{{memory}}" }, { "name": "b", "memory": "{{memory}}" },
                        { "name": "c", "memory": "{{memory}}" }] }
                    """
                )
                .Diagnostics.Select(static d => d.Rule.Id)
        );

    [Theory]
    [InlineData("max_wal_size", "90GB", "HAPG7010")]
    [InlineData("max_wal_size", "60GB", null)]
    [InlineData("max_wal_size", "79GB", "HAPG7042")]
    [InlineData("max_wal_size", "80GB", "HAPG7010")]
    [InlineData("max_slot_wal_keep_size", "-1", "HAPG3013")]
    public void Wal_must_leave_room_on_the_disk(string parameter, string value, string? rule)
    {
        CompilationResult result = Samples.Compile(
            $$"""
            { "name": "orders", "hosts": [{ "name": "a", "disk": "100GB" }, "b", "c"],
              "postgres": { "parameters": { "{{parameter}}": "{{value}}" } },
              {{Samples.NoBackup}} }
            """
        );

        Assert.Equal(rule is null ? [] : [rule], result.Diagnostics.Select(static d => d.Rule.Id));
    }

    /// <summary>Two members of five in each of two racks: the leader, and the one replica that a commit waited for.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public void A_commit_waits_for_more_replicas_than_a_domain_holds_beside_the_leader(int count, int findings) =>
        Assert.Equal(
            Enumerable.Repeat("HAPG2041", findings),
            Samples
                .Compile(
                    $$"""
                    { "name": "orders", "patroni": { "synchronousNodeCount": {{count}} }, {{Samples.NoBackup}}, "hosts": [
                      { "name": "a", "failureDomain": "x" }, { "name": "b", "failureDomain": "x" }, { "name": "c", "failureDomain": "y" },
                      { "name": "d", "failureDomain": "y" }, { "name": "e", "failureDomain": "z" }] }
                    """
                )
                .Diagnostics.Select(static d => d.Rule.Id)
        );

    /// <summary>The limit is a quarter of the next larger host. A host without a member does not count.</summary>
    [Theory]
    [InlineData("disk", "400GB", "100GB", "b", 0)]
    [InlineData("disk", "401GB", "100GB", "b", 1)]
    [InlineData("disk", "401GB", "100GB", "c", 0)]
    [InlineData("memory", "16GB", "4GB", "b", 0)]
    [InlineData("memory", "17GB", "4GB", "b", 1)]
    [InlineData("memory", "17GB", "4GB", "c", 0)]
    public void Members_need_hosts_of_about_one_size(string kind, string large, string small, string smallest, int findings)
    {
        string hosts = string.Join(
            ", ",
            "abc".Select(h => $$"""{ "name": "{{h}}", "{{kind}}": "{{($"{h}" == smallest ? small : large)}}" }""")
        );
        Assert.Equal(
            Enumerable.Repeat("HAPG7044", findings),
            Samples
                .Compile($$"""{ "name": "orders", "hosts": [{{hosts}}], {{Pair}}, {{Samples.NoBackup}} }""")
                .Diagnostics.Select(static d => d.Rule.Id)
        );
    }

    /// <summary>Both members in one rack, though a third of etcd is in another, and its majority outlives the rack.</summary>
    [Theory]
    [InlineData("y", "w", 0)]
    [InlineData("x", "y", 1)]
    public void Members_are_not_all_where_others_need_not_be(string second, string third, int findings) =>
        Assert.Equal(
            Enumerable.Repeat("HAPG2041", findings),
            Samples
                .Compile(
                    $$"""
                    { "name": "orders", {{Pair}}, "etcd": { "members": ["a", "c", "d"] }, {{Samples.NoBackup}},
                      "hosts": [{ "name": "a", "failureDomain": "x" }, { "name": "b", "failureDomain": "{{second}}" },
                        { "name": "c", "failureDomain": "{{third}}" }, { "name": "d", "failureDomain": "z" }] }
                    """
                )
                .Diagnostics.Select(static d => d.Rule.Id)
        );

    [Theory]
    [InlineData(8, 0)]
    [InlineData(9, 1)]
    public void A_query_has_workers_for_the_processors_that_there_are(int workers, int findings) =>
        Assert.Equal(
            Enumerable.Repeat("HAPG3012", findings),
            Samples
                .Compile(
                    $$"""
                    { "name": "orders", "hosts": ["a", "b", { "name": "c", "cpus": 4 }], {{Samples.NoBackup}}, "postgres": { "parameters": {
                      "max_worker_processes": 16, "max_parallel_workers": 16, "max_parallel_workers_per_gather": {{workers}} } } }
                    """
                )
                .Diagnostics.Select(static d => d.Rule.Id)
        );

    /// <summary>Logs of four containers: 4 x 10 files.</summary>
    [Theory]
    [InlineData("1GB", 0)]
    [InlineData("2GB", 1)]
    public void Logs_count_among_what_is_kept_on_a_disk(string size, int findings) =>
        Assert.Equal(
            Enumerable.Repeat("HAPG7042", findings),
            Samples
                .Compile(
                    $$"""
                    { "name": "orders", "hosts": [{ "name": "a", "disk": "100GB" }, "b", "c"],
                      "logging": { "maxSize": "{{size}}", "maxFiles": 10 }, {{Samples.NoBackup}} }
                    """
                )
                .Diagnostics.Select(static d => d.Rule.Id)
        );
}
