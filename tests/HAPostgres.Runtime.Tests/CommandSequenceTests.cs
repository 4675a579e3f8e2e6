using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What operators do over the years, in any order: each command works on what the others have left.</summary>
[Trait("Category", "Slow")]
public class CommandSequenceTests
{
    private const int Commands = 12;
    private const string Deploy = "deploy --remove-members";

    private static readonly string[] s_manifests =
    [
        InMemoryRun.Manifest,
        InMemoryRun.Quorum,
        InMemoryRun.Reloads,
        InMemoryRun.Restarts,
        InMemoryRun.Shrinks,
        InMemoryRun.NewImage,
        InMemoryRun.MoreObjects,
        InMemoryRun.Monitored,
        InMemoryRun.WithPrometheus,
        InMemoryRun.WithPages,
        InMemoryRun.Five,
        """{ "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "transaction", "readPools": true } }""",
        """{ "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] } }""",
    ];

    private static readonly string[] s_lines =
    [
        .. Enumerable.Repeat(Deploy, 6),
        "deploy --rollback",
        "secrets rotate",
        "secrets rotate app",
        "secrets rotate pgbouncer_password",
        "secrets rotate haproxy_stats_password monitor_password",
        "secrets rotate --rollback",
        "secrets fetch",
        "certs renew",
        "certs renew etcd haproxy",
        "certs rotate-ca",
        "switchover",
        "restart patroni-b",
        "restart --poolers",
    ];

    public static TheoryData<int> Seeds { get; } = [.. Enumerable.Range(1, 5)];

    [LongTheory, MemberData(nameof(Seeds))]
    public void After_each_command_the_cluster_is_as_the_manifest_says_and_nobody_was_locked_out(int seed) =>
        VirtualTime.Run(async clock =>
        {
            Random random = new(seed);
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c", "d", "e");
            using LoginWatch logins = new(cluster);
            using TrustWatch trust = new(cluster);
            (string now, string? before, bool rotated, bool twoAuthorities) = (InMemoryRun.Manifest, null, false, false);
            for (int done = 0; done < Commands; done++)
            {
                string line = random.GetItems([.. s_lines.Where(IsPossible)], 1)[0];
                if (line == Deploy)
                {
                    (before, now) = (now, random.GetItems([.. s_manifests.Where(m => m != now)], 1)[0]);
                    await cluster.SetupAsync(now);
                    // Services neither come nor go by a rollback.
                    before = Services(before).SequenceEqual(Services(now)) ? before : null;
                }
                TestContext.Current.TestOutputHelper!.WriteLine(line == Deploy ? $"deploy {now}" : line);
                string[] words = line.Split(' ');
                CommandAnswer answer = await cluster.RunAsync(
                    CommandLine.Commands.Single(c => c.Name == words[0]),
                    [.. words[1..], "--yes"]
                );
                Assert.Equal(ExitCode.Success, answer.ExitCode);
                if (line == "deploy --rollback")
                    (now, before) = (before!, null);
                rotated = line.StartsWith("secrets rotate", StringComparison.Ordinal) ? line != "secrets rotate --rollback" : rotated;
                twoAuthorities ^= line == "certs rotate-ca";

                using CommandContext context = cluster.Open(now);
                Plan plan = await PlanCommand.MakeAsync(context, CancellationToken.None);
                // A rollback leaves roles and databases as they are.
                Assert.Empty(plan.Changes.Where(static c => c.Subject is not (Subject.Role or Subject.Database)).Select(PlanText.Describe));
                logins.AssertNobodyLockedOut();
                trust.AssertNobodyDistrusted();
                if (!plan.IsEmpty)
                    await cluster.DeployAsync(now);
            }

            bool IsPossible(string line) =>
                line switch
                {
                    "deploy --rollback" => before is not null,
                    "secrets rotate --rollback" => rotated,
                    _ => !(twoAuthorities && line.StartsWith("certs renew", StringComparison.Ordinal)),
                };
        });

    private static IEnumerable<string?> Services(string manifest) =>
        DesiredState.Of(RenderedManifest.Of(manifest).Topology).Services.Select(static s => s.Name);
}
