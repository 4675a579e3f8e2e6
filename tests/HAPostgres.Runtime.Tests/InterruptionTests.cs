using System.Text.Json;
using System.Text.RegularExpressions;
using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Rollout;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>
/// A deployment that ends after any of its changes, by Ctrl-C or because the program or its manager died, is finished by the next one, and
/// at no time are clients without a leader.
/// </summary>
[Trait("Category", "Slow")]
public class InterruptionTests
{
    private static readonly TimeSpan s_start = TimeSpan.FromSeconds(5);

    public static TheoryData<string, bool> Cases =>
        [
            .. s_edits.Keys.SelectMany(static e =>
                new TheoryDataRow<string, bool>[]
                {
                    new(e, false) { Skip = e == "new tasks" ? null : LongTests.Skip },
                    new(e, true) { Skip = e is "a first deployment" or "a rollback" or "five to three members" ? null : LongTests.Skip },
                }
            ),
        ];

    private static readonly Dictionary<string, Edit> s_edits = new()
    {
        ["a first deployment"] = new(null, InMemoryRun.Manifest),
        ["a setting that needs a restart"] = new(InMemoryRun.Manifest, InMemoryRun.Restarts),
        ["new tasks"] = new(InMemoryRun.Manifest, InMemoryRun.RestartsTasks),
        ["new tasks with quorum commit"] = new(InMemoryRun.Quorum, InMemoryRun.QuorumRestartsTasks),
        ["a rollback"] = new(InMemoryRun.Manifest, InMemoryRun.RestartsTasks) { Options = new DeployOptions { Rollback = true } },
        ["three to five members"] = new(InMemoryRun.Manifest, InMemoryRun.Five),
        ["five to three members"] = new(InMemoryRun.Five, InMemoryRun.Manifest) { Options = new DeployOptions { RemoveMembers = true } },
    };

    [Theory, MemberData(nameof(Cases))]
    public void After_an_interruption_the_next_run_finishes_it(string name, bool killed)
    {
        Edit edit = s_edits[name];
        List<string> changes = [];
        (string wanted, _) = Run(edit, changes, null);
        // What comes after the record of its end is no part of a deployment any more: another rollback would go forth again.
        int end = changes.FindLastIndex(static c => c.EndsWith("_done", StringComparison.Ordinal));
        int[] steps = Interruption.Points(changes.Take(end));
        Assert.True(steps.Length >= 5, string.Join('\n', changes));
        bool anyInterrupted = false;
        foreach (int step in LongTests.Sample(Interruption.Select(steps, killed), few: 2))
        {
            (string reached, bool interrupted) = Run(edit, [], new Interruption(step, killed));
            anyInterrupted |= interrupted;
            Assert.True(wanted == reached, $"after {step} ({changes[step]}):\n{reached}\ninstead of\n{wanted}");
        }
        Assert.True(anyInterrupted, "Every command succeeded despite its interruption.");
    }

    /// <param name="changes">Filled with the changes of the first run.</param>
    /// <param name="interruption">Where the first run ends; null where it goes to its end and no second one follows.</param>
    /// <returns>The final state, and whether the interruption stopped the first run.</returns>
    private static (string State, bool Interrupted) Run(Edit edit, List<string> changes, Interruption? interruption)
    {
        string state = "";
        bool interrupted = false;
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await ClusterSnapshot.CloneAsync(clock, $"before {edit}", c => PrepareAsync(c, edit));
            using ServiceWatch watch = new(cluster);
            cluster.Swarm.StartTime = s_start;
            if (interruption is null)
            {
                List<string> made = cluster.Record();
                await cluster.DeployAsync(edit.After, edit.Options);
                changes.AddRange(made);
            }
            // A command that has succeeded is not repeated, because a second rollback would revert the first.
            else if (await interruption.RunAsync(cluster, cancel => cluster.DeployUntilAsync(edit.After, edit.Options, cancel)))
            {
                interrupted = true;
                (string planned, string done) = await cluster.PlanAndDeployAsync(edit.After, edit.Options);
                // A member of etcd that is starting may have joined between the two. 'plan' shows no rollback.
                bool same = done == planned || done == Regex.Replace(planned, @"^\S+ starts, joins.*\n", "");
                // Right after Ctrl-C a new member of Patroni may be on no list yet, so that the plan lacks its restart.
                Assert.True(same || edit.Options.Rollback || !interruption.Killed, $"{interruption}\nplanned:\n{planned}\n\ndone:\n{done}");
            }
            cluster.Settle();
            if (edit.Before is not null)
                watch.AssertServed(leastMembers: 2);
            state = State(cluster);
        });
        return (state, interrupted);
    }

    private static async Task<InMemoryCluster> PrepareAsync(TimeProvider clock, Edit edit)
    {
        string[] hosts = ["a", "b", "c", "d", "e"];
        InMemoryCluster cluster = edit.Before is { } before ? await InMemoryRun.UpAsync(clock, before, hosts) : new(clock, hosts);
        await cluster.SetupAsync(edit.After);
        if (edit.Options.Rollback)
            await cluster.DeployAsync(edit.After);
        cluster.Settle();
        return cluster;
    }

    // Ids are given in the order of creation, and numbers of records count the tries.
    private static string State(InMemoryCluster cluster) =>
        string.Join(
            '\n',
            [
                .. cluster.Swarm.Names.Where(static n =>
                    !n.Contains("_record_", StringComparison.Ordinal) && !n.Contains("_certs_", StringComparison.Ordinal)
                ),
                .. cluster.Swarm.Services.Select(static s => s.Spec!).OrderBy(static s => s.Name, StringComparer.Ordinal).Select(Service),
                cluster.Patroni.Dynamic.ToJsonString(),
                $"members: {string.Join(' ', cluster.Patroni.Running)}",
                $"etcd: {string.Join(' ', cluster.Etcd!.Members.Select(EtcdMember).Order(StringComparer.Ordinal))}",
            ]
        );

    private static string Service(ServiceSpec spec)
    {
        ContainerSpec container = spec.TaskTemplate!.ContainerSpec!;
        IEnumerable<string?> configs = (container.Configs ?? []).Select(static c => c.ConfigName);
        return $"{spec.Name}: {container.Image} {JsonSerializer.Serialize(spec.TaskTemplate.Resources)} {string.Join(' ', configs)}";
    }

    private static string EtcdMember(EtcdLog.Member member) => member.Votes ? member.Name : $"{member.Name} (learner)";

    private sealed record Edit(string? Before, string After)
    {
        public DeployOptions Options { get; init; } = new();
    }
}
