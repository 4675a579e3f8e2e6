using System.Globalization;
using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Rollout;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>
/// What <c>plan</c> shows is what <c>deploy</c> does, from any cluster to any other, also after a run that was cut short.
/// </summary>
[Trait("Category", "Slow")]
public class RolloutStepsTests
{
    private const int PairsInEveryRun = 2;
    private const int PairsInLongTests = 40;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, LongTests.Wanted ? PairsInLongTests : PairsInEveryRun)];

    [Theory, MemberData(nameof(Seeds))]
    public void The_steps_of_the_plan_are_those_of_the_deployment(int seed) =>
        VirtualTime.Run(async clock =>
        {
            Random random = new(seed);
            // Which replica is synchronous is Patroni's choice, so the mode is the same in both.
            string mode = random.Next(2) == 0 ? "on" : "quorum";
            (string from, int members) = Manifest(random, mode);
            (string to, int wanted) = Manifest(random, mode);
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, from, "a", "b", "c", "d", "e");
            cluster.Swarm.StartTime = TimeSpan.FromSeconds(2);
            await cluster.SetupAsync(to);
            cluster.Settle();
            DeployOptions options = new() { RemoveMembers = wanted < members };
            bool interrupted = random.Next(2) == 0;
            if (interrupted)
                await new Interruption(random.Next(60), Killed: random.Next(2) == 0).RunAsync(cluster, cancel =>
                    cluster.DeployUntilAsync(to, options, cancel)
                );

            (string planned, string done) = await cluster.PlanAndDeployAsync(to, options);

            if (interrupted)
                (planned, done) = (WithAnySuccessor(planned), WithAnySuccessor(done));
            Assert.True(planned == done, $"{from}\n{to}\nplanned:\n{planned}\n\ndone:\n{done}");
            Assert.Equal(("", ""), await cluster.PlanAndDeployAsync(to, options));
        });

    [Fact]
    public void A_rollback_takes_the_steps_that_it_shows_by_their_numbers() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.DeployAsync(InMemoryRun.Restarts);

            string said = (await cluster.RunAsync(DeployCommand.Definition, "--rollback", "--yes")).Said;

            // The record, the settings, a restart of each member, and the completion.
            Assert.Equal(6, DeployOutput.TookWhatItShowed(said));
        });

    [Theory]
    [InlineData("transaction", true)]
    [InlineData("session", false)]
    public void A_rollback_of_the_images_replaces_poolers_that_load_the_module_before_the_members(string mode, bool poolersFirst) =>
        VirtualTime.Run(async clock =>
        {
            string Tagged(string tag) =>
                $$"""
                    { "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "{{mode}}" }, "images": { "tag": "{{tag}}" } }
                    """;
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, Tagged("1"), "a", "b", "c");
            (_, string update) = await cluster.PlanAndDeployAsync(Tagged("2"), new());

            string rollback = (await cluster.RunAsync(DeployCommand.Definition, "--rollback", "--yes")).Said;

            DeployOutput.TookWhatItShowed(rollback);
            Assert.False(PoolersAreFirst(update));
            Assert.Equal(poolersFirst, PoolersAreFirst(rollback));

            static bool PoolersAreFirst(string steps) => Regex.Match(steps, "restart (pgbouncer|patroni)").Value == "restart pgbouncer";
        });

    // The next etcd leader must be healthy. A member that is restarting during the plan can be healthy by the time of that step.
    private static string WithAnySuccessor(string steps) => Regex.Replace(steps, "etcd-[abc](?=: take over as etcd leader)", "etcd");

    private static (string Manifest, int Members) Manifest(Random random, string mode)
    {
        int members = random.Next(4) == 0 ? 5 : 3;
        string parameters = Some(
            ("max_connections", ["150", "400"]),
            ("max_worker_processes", ["16", "32"]),
            ("work_mem", ["\"7MB\"", "\"9MB\""]),
            ("shared_buffers", ["\"300MB\""])
        );
        string patroni = Some(
            ("ttl", ["\"40s\""]),
            ("resources", ["""{ "limits": { "cpus": 3 } }""", """{ "limits": { "cpus": 2.5 } }"""])
        );
        string manifest = string.Create(
            CultureInfo.InvariantCulture,
            $$"""
            {
              "name": "orders",
              "hosts": [{{string.Join(", ", "abcde"[..members].Select(static h => $"\"{h}\""))}}],
              "patroni": { "synchronousMode": "{{mode}}"{{(patroni.Length > 0 ? ", " : "")}}{{patroni}} },
              "postgres": { "parameters": { {{parameters}} }{{(random.Next(3) == 0 ? """, "roles": ["app", "report"]""" : "")}} },
              "etcd": { {{Some(("resources", ["""{ "limits": { "cpus": 0.5 } }"""]), ("hostPort", ["2390"]))}} },
              "haproxy": { {{Some(("resources", ["""{ "limits": { "cpus": 0.5 } }"""]), ("primaryPort", ["5500"]))}} },
              "monitoring": { {{Some(("enabled", ["true", "false"]), ("prometheus", ["\"b\"", "\"c\""]))}} }
            }
            """
        );
        return (manifest, members);

        string Some(params (string Name, string[] Values)[] settings) =>
            string.Join(
                ", ",
                settings.Where(_ => random.Next(2) == 0).Select(s => $"\"{s.Name}\": {s.Values[random.Next(s.Values.Length)]}")
            );
    }
}
