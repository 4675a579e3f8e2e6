using System.Text.Json;
using HAPostgres.InMemory;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Random outages, after each of which an operator follows <c>doctor</c>.</summary>
public class OutageSimulationTests
{
    public static TheoryData<int> Seeds => [.. LongTests.Sample(Enumerable.Range(1, 1000), few: 20)];

    [Theory, MemberData(nameof(Seeds))]
    public void Following_doctor_restores_the_cluster_and_loses_no_commit_without_a_typed_name(int seed) =>
        VirtualTime.Run(async clock =>
        {
            Random random = new(seed);
            int kind = random.Next(8);
            string[] hosts = kind == 0 ? ["a", "b", "c", "d", "e"] : ["a", "b", "c"];
            string[] manifests = [Manifest(hosts, noFailover: kind == 1, cpus: 2), Manifest(hosts, noFailover: kind == 1, cpus: 3)];
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, manifests[0], hosts);
            RandomFaults faults = new(cluster, clock, random, manifests);
            SimulatedOperator person = new(cluster, faults);

            Exception? error = await Record.ExceptionAsync(async () =>
            {
                await faults.PassAsync(5);
                for (int outage = 0; outage < 2; outage++)
                {
                    for (int left = random.Next(2, 7); left > 0; left--)
                        await faults.InjectAsync();
                    await person.FollowDoctorAsync();
                    int? commit = cluster.Commit();
                    Assert.All(CommandRun.Members, m => Assert.Equal(commit, cluster.Record.DiskOf(m).Wal.Commits.Last()));
                }
            });

            Assert.True(error is null, $"{faults}\n{error}");
        });

    /// <summary>Each host has an etcd member, and the first three have a Patroni member.</summary>
    private static string Manifest(string[] hosts, bool noFailover, int cpus) =>
        $$"""
            { "name": "orders", "hosts": {{JsonSerializer.Serialize(hosts)}},
              "etcd": { "members": {{JsonSerializer.Serialize(hosts.Select(static host => new { host }))}} },
              "patroni": { "resources": { "limits": { "cpus": {{cpus}} } },
                "members": [{ "host": "a" }, { "host": "b", "noFailover": {{(noFailover ? "true" : "false")}} }, { "host": "c" }] } }
            """;
}
