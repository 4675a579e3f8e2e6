using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Swarm;
using Xunit;
using SwarmTaskStatus = Docker.DotNet.Models.TaskStatus;

namespace HAPostgres.Runtime.Tests;

/// <summary>What was not seen is never taken for "none", "down" or "healthy".</summary>
public class ObservationTests
{
    [Theory]
    [InlineData("Running:up", false)]
    [InlineData("Running:away", false)] // The last that was heard of it.
    [InlineData("Starting:away", false)]
    [InlineData("Shutdown:up Running:away", false)]
    [InlineData("Starting:up", true)] // Not healthy yet: no proxy finds it.
    [InlineData("Failed:up Failed:up", true)]
    [InlineData("Pending: Rejected:up", true)]
    [InlineData("", true)]
    public void No_container_serves_only_where_the_swarm_says_so_of_every_task(string tasks, bool none) =>
        Assert.Equal(
            none,
            MemberTasks.NoneServes(
                [
                    .. tasks
                        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                        .Select(static t => t.Split(':'))
                        .Select(static t => new TaskResponse
                        {
                            NodeID = t[1],
                            Status = new() { State = Enum.Parse<TaskState>(t[0]) },
                        }),
                ],
                new HashSet<string> { "up" }
            )
                is not null
        );

    [Fact]
    public async Task A_failed_read_gives_its_reason_and_a_cancelled_one_none()
    {
        using CancellationTokenSource cancel = new();
        Observation<int> failed = await Observation.OfAsync<int>(
            static () => throw new DeployException(ExitCode.Failed, "It is away."),
            cancel.Token
        );
        Assert.False(failed.IsSeen(out _, out string? reason));
        Assert.Equal("It is away", reason);
        Assert.Equal(
            "The cluster could not be read: It is away.",
            Assert.Throws<DeployException>(() => failed.Need("The cluster", "Wait.")).Message
        );

        await cancel.CancelAsync();
        foreach (Exception end in new Exception[] { new OperationCanceledException(cancel.Token), new Npgsql.NpgsqlException("refused") })
            await Assert.ThrowsAsync<OperationCanceledException>(() => Observation.OfAsync<int>(() => throw end, cancel.Token));
    }

    [Fact]
    public async Task A_failed_read_is_repeated_for_a_bounded_time()
    {
        int looks = 0;
        CancellationToken cancel = TestContext.Current.CancellationToken;
        Assert.True(
            (
                await Observation.PatientlyAsync(
                    TimeProvider.System,
                    TimeSpan.FromSeconds(20),
                    () => Task.FromResult(++looks == 2 ? Observation.Seen(1) : Observation.NotSeen<int>("starting")),
                    cancel
                )
            ).IsSeen(out _, out _)
        );
        Assert.Equal(2, looks);

        Assert.False(
            (
                await Observation.PatientlyAsync(
                    TimeProvider.System,
                    TimeSpan.FromMilliseconds(1),
                    static () => Task.FromResult(Observation.NotSeen<int>("away")),
                    cancel
                )
            ).IsSeen(out _, out string? reason)
        );
        Assert.Equal("away", reason);
    }

    /// <summary>A host that has just joined the swarm gives none for some seconds.</summary>
    [Theory]
    [InlineData(30, ExitCode.Success)]
    [InlineData(90, ExitCode.Failed)]
    public void A_log_that_a_host_does_not_give_is_waited_for_a_minute(int seconds, ExitCode expected) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(
                clock,
                """{ "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] } }"""
            );
            DateTimeOffset back = clock.GetUtcNow().AddSeconds(seconds);
            cluster.Swarm.LogsAreAway = () => clock.GetUtcNow() < back;
            if (expected == ExitCode.Success)
                Assert.Equal(expected, (await cluster.RunAsync(RestorePointCommand.Definition, "now")).ExitCode);
            else
                await cluster.RefusesAsync(expected, "no log from the host", RestorePointCommand.Definition, "now");
        });

    [Fact]
    public void Logs_say_why_the_manager_has_none() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.LogsAreAway = static () => true;
            await cluster.RefusesAsync(ExitCode.Failed, "logs of orders_", LogsCommand.Definition);
        });

    [Theory]
    [InlineData(TaskState.Complete, 0, false)] // It ended well, and nobody knows what it said.
    [InlineData(TaskState.Failed, 12, true)]
    public void A_script_whose_log_is_lost_has_not_answered_with_nothing(TaskState state, int code, bool same)
    {
        SwarmJobResult result = SwarmJobRunner.WithoutEnd(
            new SwarmTaskStatus
            {
                State = state,
                ContainerStatus = new ContainerStatus { ExitCode = code },
            },
            "",
            "the host is away"
        );

        Assert.False(result.Succeeded);
        Assert.Equal(same, result.ExitCode == code);
        Assert.Contains("the host is away", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_of_etcd_that_is_missing_in_the_answer_is_not_taken_for_unhealthy() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            cluster.Swarm.RunJob = static _ => JobAnswer.Of(new Dictionary<string, EtcdProbe.State>());
            DeployException failure = await Assert.ThrowsAsync<DeployException>(() =>
                EtcdProbe.WaitAsync(context, context.Topology, TimeSpan.Zero, [], CancellationToken.None)
            );
            Assert.Contains("etcd-a", failure.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_port_that_answers_within_the_swarm_serves_and_one_that_nobody_asked_is_not_known_to()
    {
        PortResult[] seen =
        [
            new("a", "192.0.2.1", 7000, "status", PortState.Silent, "the connection is refused"),
            new("b", "192.0.2.2", 7000, "status", PortState.Silent, "the connection is refused"),
            new("c", "192.0.2.3", 7000, "status", PortState.Answers, ""),
        ];

        Assert.Equal(
            [PortState.InsideOnly, PortState.Silent, PortState.Answers],
            PublishedPorts
                .Merge(seen, Observation.Seen<IReadOnlySet<(string, int)>>(new HashSet<(string, int)> { ("192.0.2.1", 7000) }))
                .Select(static r => r.State)
        );
        IReadOnlyList<PortResult> unasked = PublishedPorts.Merge(
            seen,
            Observation.NotSeen<IReadOnlySet<(string, int)>>("no node takes it")
        );
        Assert.Equal(PortState.Silent, unasked[0].State);
        Assert.Matches("^the connection is refused; could not check .*: no node takes it", unasked[0].Detail);
    }

    [Fact]
    public void A_pooler_that_does_not_answer_is_named_beside_those_that_do()
    {
        Dictionary<string, string> hosts = new()
        {
            ["10.0.0.1"] = "n1",
            ["10.0.0.2"] = "n2",
            ["10.0.0.3"] = "n3",
        };

        string[] unseen = [.. PoolProbe.Unseen(new(new() { ["10.0.0.1"] = [] }, new() { ["10.0.0.2"] = "timeout expired" }), hosts)];

        Assert.Equal(2, unseen.Length);
        Assert.Equal("the pooler on n2: timeout expired", unseen[0]);
        Assert.StartsWith("the pooler on n3:", unseen[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_that_is_refused_fails_by_itself_and_ends_no_other()
    {
        Check check = Assert.Single(
            await ClientChecks.GroupAsync(
                "etcd",
                static () => throw new DeployException(ExitCode.Failed, "The engine is busy."),
                TestContext.Current.CancellationToken
            )
        );

        Assert.False(check.Passed);
        Assert.Equal("could not be read: The engine is busy", check.Detail);
    }
}
