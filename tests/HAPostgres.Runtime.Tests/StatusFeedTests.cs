using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Status.Page;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What the status page shows of a swarm in memory, look after look.</summary>
public class StatusFeedTests
{
    private static readonly TimeSpan s_looks = TimeSpan.FromSeconds(20);

    [Fact]
    public void All_parts_are_seen_and_nothing_of_the_cluster_is_changed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            // Left by a switchover that was killed: the doctor would resume it.
            cluster.Poolers.Paused.Add(cluster.Poolers.Addresses[0]);
            string before = cluster.Picture();
            using CommandContext context = cluster.Open(cluster.Manifest);
            Assert.Equal("The leader is unknown", new StatusFeed(context).State.Summary.Text);
            await WatchAsync(cluster, async feed =>
            {
                await ShownAsync(clock, () =>
                    feed.State
                        is {
                            Certificates.Rows: not null,
                            Findings.Rows: not null,
                            Pools.Rows: not null,
                            Etcd.Rows: not null,
                            Objectives.Rows: not null
                        }
                );
                PageState state = feed.State;
                Assert.StartsWith("patroni-a is the leader", state.Summary.Text, StringComparison.Ordinal);
                Assert.Equal(CommandRun.Members, state.Members.Rows!.Select(static m => m.Name));
                Assert.Equal(3, state.Nodes.Rows!.Count);
                Assert.Equal(12, state.Tasks.Rows!.Count);
                Assert.Equal(3, state.Etcd.Rows!.Count);
                Assert.Equal(3, state.Pools.Rows!.Count);
                Assert.Contains(state.Findings.Rows!, static f => f.What == "the pooler is paused, so queries are waiting");
                Assert.Contains(state.Certificates.Rows!, static c => c.File == "ca.crt");
                Assert.NotEmpty(state.Objectives.Rows!);
                Assert.Empty(state.Events);
            });
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void A_failover_is_shown_by_itself() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await WatchAsync(cluster, async feed =>
            {
                await ShownAsync(clock, () => feed.State.Findings.Rows is not null);
                cluster.Swarm.SetState("a", "down");
                await ShownAsync(clock, () =>
                    feed.State.Summary.Text.StartsWith("patroni-b", StringComparison.Ordinal) && feed.State.Events.Count >= 3
                );
                PageState state = feed.State;
                Assert.StartsWith("patroni-b is the leader", state.Summary.Text, StringComparison.Ordinal);
                Assert.Contains(state.Findings.Rows!, static f =>
                    f is { Severity: "problem", Where: "patroni-a", What: "the member is down" }
                );
                Assert.Contains(state.Events, static e => e is { Where: "patroni-b", What: "is the leader on timeline 2" });
                Assert.Contains(state.Events, static e => e is { Where: "a", What: "is down" });
                Assert.Contains(state.Events, static e => e.Where == "patroni-a");
            });
        });

    [Fact]
    public void Members_that_cannot_be_seen_are_neither_down_nor_as_they_were() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await WatchAsync(cluster, async feed =>
            {
                await ShownAsync(clock, () => feed.State.Members.Rows is not null);
                DateTimeOffset cut = clock.GetUtcNow();
                cluster.Patroni.Silent.UnionWith(CommandRun.Members);
                await ShownAsync(clock, () => feed.State.Members.Unseen is not null);
                PageState state = feed.State;
                Assert.Equal(new PageSummary("unseen", "The leader is unknown"), state.Summary);
                Assert.Equal(3, state.Members.Rows!.Count);
                Assert.True(state.Members.Seen <= cut);
                Assert.Contains("no response within", state.Members.Unseen, StringComparison.Ordinal);
                Assert.Null(state.Nodes.Unseen);
                Assert.Equal(["patroni"], state.Events.Select(static e => e.Where));
                DrawnState drawn = PageDrawing.Of(feed.Topology, state);
                Assert.Null(drawn.Leader);
                Assert.Equal(DrawnLook.Unseen, drawn.Parts[("patroni-a", "a")].Look);

                cluster.Patroni.Silent.Clear();
                await ShownAsync(clock, () => feed.State.Members.Unseen is null);
                Assert.StartsWith("patroni-a is the leader", feed.State.Summary.Text, StringComparison.Ordinal);
                Assert.Equal("is reachable again", feed.State.Events[0].What);
            });
        });

    [Fact]
    public void Without_a_manager_that_answers_nothing_is_taken_for_down() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await WatchAsync(cluster, async feed =>
            {
                await ShownAsync(clock, () => feed.State.Certificates.Rows is not null);
                cluster.Swarm.ManagerAnswers = false;
                await ShownAsync(clock, () => feed.State is { Nodes.Unseen: not null, Certificates.Unseen: not null });
                PageState state = feed.State;
                Assert.Equal("The leader is unknown", state.Summary.Text);
                string?[] reasons =
                [
                    state.Nodes.Unseen,
                    state.Tasks.Unseen,
                    state.Members.Unseen,
                    state.Findings.Unseen,
                    state.Etcd.Unseen,
                    state.Pools.Unseen,
                    state.Certificates.Unseen,
                ];
                Assert.All(reasons, static r => Assert.Contains("Connection refused", r, StringComparison.Ordinal));
                Assert.Equal(3, state.Nodes.Rows!.Count);
                Assert.All(PageDrawing.Of(feed.Topology, state).Parts.Values, static p => Assert.Equal(DrawnLook.Unseen, p.Look));
            });
        });

    [Fact]
    public void Before_the_first_deployment_nobody_leads_and_that_is_seen() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            await cluster.SetupAsync(InMemoryRun.Manifest);
            await WatchAsync(cluster, async feed =>
            {
                await ShownAsync(clock, () => feed.State.Pools.Rows is not null);
                Assert.StartsWith("No leader", feed.State.Summary.Text, StringComparison.Ordinal);
                Assert.Empty(feed.State.Members.Rows!);
                Assert.Empty(feed.State.Pools.Rows!);
            });
        });

    [Fact]
    public void Every_browser_gets_the_newest_state_and_one_look_serves_them_all() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await WatchAsync(cluster, async feed =>
            {
                List<string> changes = cluster.Record();
                int[] states = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => CountAsync(feed, clock)));
                Assert.All(states, static s => Assert.InRange(s, 5, 50));
                Assert.InRange(changes.Count(static c => c.StartsWith("create orders-member-probe-", StringComparison.Ordinal)), 1, 10);
            });
        });

    [Fact]
    public void As_a_service_it_looks_only_while_a_browser_shows_the_page() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            using CancellationTokenSource end = new();
            StatusFeed feed = new(context, inSwarm: true);
            List<string> changes = cluster.Record();
            Task service = feed.WhileShownAsync(end.Token);
            await clock.PassAsync(TimeSpan.FromMinutes(5));
            Assert.Empty(changes);

            await foreach (PageState state in feed.StatesAsync(end.Token))
            {
                if (state.Findings.Rows is not null)
                    break;
            }
            await ShownAsync(clock, () => feed.State.Members.Rows is null);
            changes.Clear();
            await clock.PassAsync(TimeSpan.FromMinutes(5));

            Assert.Empty(changes);
            end.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => service);
        });

    [Theory, InlineData(false), InlineData(true)]
    public void What_takes_containers_is_looked_at_after_an_event_and_otherwise_every_five_minutes(bool fails) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await WatchAsync(cluster, async feed =>
            {
                await ShownAsync(clock, () => feed.State is { Certificates.Seen: not null, Members.Seen: not null });
                DateTimeOffset seen = feed.State.Certificates.Seen!.Value;
                DateTimeOffset? again = null;
                cluster.Once(before: true, "orders-etcd-", () => again = clock.GetUtcNow());
                if (fails)
                    cluster.Swarm.SetState("c", "down");

                await ShownAsync(clock, () => again is not null);

                TimeSpan due = feed.State.Events.Select(e => e.At - seen).Append(TimeSpan.FromMinutes(5)).Min();
                Assert.InRange((again!.Value - seen).TotalSeconds - Math.Max(60, due.TotalSeconds), 0, 30);
            });
        });

    /// <returns>How many states came within the time of some looks.</returns>
    private static async Task<int> CountAsync(StatusFeed feed, VirtualTime clock)
    {
        DateTimeOffset end = clock.GetUtcNow() + s_looks;
        int states = 0;
        await foreach (PageState state in feed.StatesAsync(CancellationToken.None))
        {
            states++;
            if (state.At > end)
                break;
        }
        return states;
    }

    private static async Task ShownAsync(VirtualTime clock, Func<bool> shown)
    {
        do await clock.PassAsync(s_looks);
        while (!shown());
    }

    private static async Task WatchAsync(InMemoryCluster cluster, Func<StatusFeed, Task> look)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        using CancellationTokenSource end = new();
        StatusFeed feed = new(context);
        Task looks = Task.WhenAll(feed.WatchAsync(end.Token), feed.ExamineAsync(end.Token));
        await look(feed);
        end.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => looks);
    }
}
