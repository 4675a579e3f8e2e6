using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class SharedFindingTests
{
    [Fact]
    public void Doctor_prints_a_shared_finding_once_and_lists_it_per_member_in_JSON() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string[] broken = ["patroni-b", "patroni-c"];
            cluster.Patroni.Broken.UnionWith(broken);
            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            string line = Assert.Single(answer.Said.Split('\n'), static l => l.Contains("state starting", StringComparison.Ordinal));
            Assert.Contains("patroni-b, patroni-c: problem:", line, StringComparison.Ordinal);
            Assert.Contains("'logs <member>'", answer.Said, StringComparison.Ordinal);
            foreach (string member in broken)
            {
                var finding = Assert.Single(answer.Json.EnumerateArray(), f => f.GetProperty("where").GetString() == member);
                Assert.Equal(
                    ["severity", "where", "what", "remedy", "command", "needsPerson", "cause", "id"],
                    finding.EnumerateObject().Select(static p => p.Name)
                );
                Assert.Contains($"'logs {member}'", finding.GetProperty("remedy").GetString(), StringComparison.Ordinal);
            }
        });

    [Fact]
    public void Hosts_with_different_values_are_not_merged()
    {
        ClusterState state = new() { Hosts = new[] { Host("a", "60"), Host("b", "30"), Host("c", "60") }.ToDictionary() };
        Assert.Equal(["a, c", "b"], Findings.Grouped(new HostRules(Example.Topology, state).Find()).Select(static f => f.Where));

        static (string, Observation<HostFacts>) Host(string name, string swappiness) =>
            (name, Observation.Seen(new HostFacts(name, [], new Dictionary<string, string> { ["vm.swappiness"] = swappiness }, 0)));
    }

    [Fact]
    public void Only_checks_that_fail_for_the_same_reason_are_merged()
    {
        Check[] checks = [new("a", false, "x"), new("b", true, "x"), new("c", false, "x"), new("d", false, "y"), new("e", true, "x")];
        Assert.Equal([new("a, c", false, "x"), checks[1], checks[3], checks[4]], Checklist.Grouped(checks));
    }

    [Fact]
    public void SIGKILL_is_not_attributed_to_the_memory_limit()
    {
        ClusterState state = new()
        {
            Services = [new() { ID = "1", Spec = PlanExample.Service("patroni-a") }],
            Tasks =
            [
                new()
                {
                    ServiceID = "1",
                    Status = new()
                    {
                        State = TaskState.Failed,
                        ContainerStatus = new() { ExitCode = 137 },
                    },
                },
            ],
        };
        Finding finding = Assert.Single(Findings.Of(Example.Topology, state), static f => f.Where == "orders_patroni-a");
        Assert.Contains("SIGKILL", finding.What, StringComparison.Ordinal);
        Assert.DoesNotContain("memory", finding.What + finding.Remedy, StringComparison.Ordinal);
    }
}
