using System.CommandLine;
using System.Globalization;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Drill;
using HAPostgres.Runtime.Workflows.Leaders;
using HAPostgres.Runtime.Workflows.Members;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class OperationsTests
{
    private const string Healthy = """
        {"members": [
          {"name": "patroni-a", "role": "leader", "state": "running", "timeline": 3, "pending_restart": true},
          {"name": "patroni-b", "role": "sync_standby", "state": "streaming", "timeline": 3, "lag": 0},
          {"name": "patroni-c", "role": "replica", "state": "streaming", "timeline": 3, "lag": 0, "pending_restart": true}], "scope": "orders"}
        """;

    [Fact]
    public void The_history_is_read_with_and_without_times()
    {
        IReadOnlyList<TimelineEnd> history = TimelineEnd.Parse(
            """[[1,50331648,"no recovery target specified"],[2,8589934752,"no recovery target specified","2026-11-24T17:00:00+00:00","patroni-b"]]"""
        );
        Assert.Equal(new TimelineEnd(1, "0/3000000", "no recovery target specified", "", ""), history[0]);
        Assert.Equal(new TimelineEnd(2, "2/A0", "no recovery target specified", "2026-11-24T17:00:00+00:00", "patroni-b"), history[1]);
        Assert.Empty(TimelineEnd.Parse("[]"));
    }

    [Fact]
    public void A_log_is_read_line_by_line_wherever_its_pieces_end()
    {
        byte[] text = "größer\nzwei\ndrei"u8.ToArray();
        for (int size = 1; size <= text.Length; size++)
        {
            LogLines lines = new();
            Assert.Equal(["größer", "zwei"], text.Chunk(size).SelectMany(c => lines.Take(c)));
            Assert.Equal("drei", lines.Rest);
        }
    }

    [Fact]
    public async Task What_only_Ctrl_C_ends_ends_well_with_it_and_badly_with_anything_else()
    {
        using CancellationTokenSource cancel = new();
        Task<ExitCode> watch = Wait.UntilCancelledAsync(() => Task.Delay(Timeout.Infinite, cancel.Token), cancel.Token);
        await cancel.CancelAsync();
        Assert.Equal(ExitCode.Success, await watch);
        await Assert.ThrowsAsync<OperationCanceledException>(static () =>
            Wait.UntilCancelledAsync(static () => throw new OperationCanceledException(), CancellationToken.None)
        );
    }

    [Fact]
    public void A_rejection_by_Patroni_names_the_status() =>
        Assert.Contains(
            "503",
            Assert.Throws<DeployException>(static () => new PatroniAnswer("patroni-a", 503, "no").Succeeded("The restart")).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Members_are_touched_replicas_first_and_the_synchronous_one_after_the_others()
    {
        Assert.Equal(["patroni-c", "patroni-b", "patroni-a"], Choose([], null, false));
        Assert.Equal(["patroni-c", "patroni-a"], Choose([], null, true));
        Assert.Equal(["patroni-a"], Choose([], "leader", false));
        Assert.Equal(["patroni-b", "patroni-a"], Choose(["patroni-a", "patroni-b", "patroni-a"], null, false));
        Assert.Equal(ExitCode.BadUsage, Assert.Throws<DeployException>(static () => Choose(["x"], null, false)).ExitCode);
    }

    [Fact]
    public void A_failover_takes_the_synchronous_member_and_of_a_quorum_the_one_that_received_most()
    {
        ClusterView leaderless = ClusterView.Parse(Healthy.Replace("\"leader\"", "\"replica\"", StringComparison.Ordinal));
        Assert.Equal("patroni-b", Failover.Best(Example.Topology, leaderless, ReceivedWal.None).Name);
        ClusterView quorum = ClusterView.Parse(
            Healthy.Replace("\"role\": \"replica\"", "\"role\": \"quorum_standby\"", StringComparison.Ordinal)
        );
        ReceivedWal wal = new(new Dictionary<string, (long, long)> { ["patroni-b"] = (3, 8), ["patroni-c"] = (3, 16) });
        Assert.Equal("patroni-c", Failover.Best(Example.Topology, quorum, wal).Name);
        Assert.Throws<DeployException>(static () => Failover.Best(Example.Topology, new ClusterView([], false), ReceivedWal.None));
    }

    [Theory]
    [InlineData("b c", 1, "b 3/8, c 3/8", "b c")]
    [InlineData("b c", 1, "b 3/8, c 3/16", "c")]
    [InlineData("b c", 1, "b 4/8, c 3/16", "b")] // A later timeline begins behind the end of the earlier one.
    [InlineData("b c", 1, "b 3/8", "")] // The row may be on the one that is silent.
    [InlineData("b c", 1, "a 3/8, b 3/8", "b")] // The former leader has every row.
    [InlineData("b c", 2, "b 3/8", "b")] // A commit waits for both.
    [InlineData("b", 1, "b 3/8, c 3/16", "b c")]
    [InlineData("b", 1, "c 3/16", "")]
    [InlineData("", 0, "b 3/8, c 3/8", "")]
    [InlineData("b c", 1, "", "")]
    public void A_replica_has_every_row_if_it_has_received_as_much_as_enough_voters(
        string names,
        int copies,
        string answers,
        string complete
    )
    {
        Voters voters = new("a", names.Split(' ', StringSplitOptions.RemoveEmptyEntries), copies);
        ReceivedWal wal = new(
            answers
                .Split(", ", StringSplitOptions.RemoveEmptyEntries)
                .ToDictionary(
                    static a => a[..1],
                    static a => (long.Parse(a[2..3], CultureInfo.InvariantCulture), long.Parse(a[4..], CultureInfo.InvariantCulture))
                )
        );
        Assert.Equal(complete, string.Join(' ', "b c".Split(' ').Where(m => voters.AreRepresentedBy(wal.CoveredBy(m)))));
    }

    [Theory]
    [InlineData("", 0, "the former leader a")]
    [InlineData("b c", 1, "c or the former leader a")]
    [InlineData("b c d e", 3, "c or d or e or the former leader a")]
    [InlineData("b c d e", 2, "2 of c, d, e, or the former leader a")]
    public void The_awaited_members_complete_the_quorum(string names, int copies, string awaited) =>
        Assert.Equal(awaited, new Voters("a", names.Split(' ', StringSplitOptions.RemoveEmptyEntries), copies).Awaited(["b"]));

    [Fact]
    public void The_gap_counts_only_what_ends_after_the_fault()
    {
        TimeSpan[] times = [.. new[] { 0.0, 5, 5.1, 7, 7.1 }.Select(TimeSpan.FromSeconds)];
        Assert.Equal(TimeSpan.FromSeconds(1.9), DrillWriter.LongestGap(times, TimeSpan.FromSeconds(5.05)));
        Assert.Equal(TimeSpan.MaxValue, DrillWriter.LongestGap(times, TimeSpan.FromSeconds(8)));
    }

    [Theory]
    [InlineData(59, 0, true)]
    [InlineData(61, 0, false)]
    [InlineData(1, 1, false)]
    public void A_drill_passes_within_the_objective_and_without_a_lost_row(int seconds, int lost, bool passed)
    {
        ClusterTopology topology = Example.Topology with
        {
            Objectives = Example.Topology.Objectives with { RecoveryTime = Duration.FromSeconds(60) },
        };
        DrillRun run = new(FaultDrill.PostgresFault, DateTimeOffset.UnixEpoch, TimeSpan.FromSeconds(seconds), 0, lost);
        Assert.Equal(passed, DrillResult.Of(topology, run, "a", "b").Passed);
    }

    [Fact]
    public void Psql_gets_every_host_the_role_and_no_password()
    {
        string text = PsqlSession.ConnectionString(
            [("sslrootcert", "/tls/it's.crt")],
            [("10.0.0.1", 5001), ("10.0.0.2", 5001)],
            "app",
            "shop"
        );
        Assert.Contains("host=10.0.0.1,10.0.0.2 port=5001", text, StringComparison.Ordinal);
        Assert.Contains(@"sslrootcert='/tls/it\'s.crt'", text, StringComparison.Ordinal);
        Assert.DoesNotContain("password", text, StringComparison.Ordinal);
        Assert.Null(PsqlSession.Variable(Example.Topology, "nobody"));
        Assert.Equal("POSTGRES_SUPERUSER_PASSWORD", PsqlSession.Variable(Example.Topology, Example.Topology.Postgres.Superuser));
    }

    [Fact]
    public void The_overview_lists_each_command_of_the_program_once()
    {
        IEnumerable<string> listed = Help("--help")
            .Split('\n')
            .Where(static l => l.StartsWith(' '))
            .Select(static l => l.Trim().Split(' ')[0]);

        Assert.Equal(CommandLine.Build(Example.Topology).Subcommands.Select(static c => c.Name).Order(), listed.Order());
    }

    [Fact]
    public void The_help_of_each_command_has_the_global_options_examples_and_exit_codes()
    {
        RootCommand root = CommandLine.Build(Example.Topology);
        Assert.All(root.Subcommands, static command =>
        {
            string help = Help(command.Name, "--help");
            Assert.Contains($"Examples:{Environment.NewLine}", help, StringComparison.Ordinal);
            Assert.Contains("--host <address>", help, StringComparison.Ordinal);
            Assert.Contains("Exit codes: 0 ", help, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void A_program_may_have_the_name_of_a_command()
    {
        RootCommand root = CommandLine.Build(Example.Topology);
        ProgramName.Of(root) = "deploy";
        Assert.Throws<ArgumentException>(() => root.Parse("status"));

        ProgramName.TellApart(root);

        Assert.Equal("deploy", root.Parse("deploy --yes").CommandResult.Command.Name);
    }

    private static string Help(params string[] arguments)
    {
        using StringWriter output = new();
        Assert.Equal(0, CommandLine.Build(Example.Topology).Parse(arguments).Invoke(new InvocationConfiguration { Output = output }));
        return output.ToString();
    }

    [Fact]
    public void The_completion_asks_the_program_itself()
    {
        Assert.Contains(
            "'/opt/it'\\''s/Deploy' \"[suggest:$COMP_POINT]\"",
            CompletionCommand.Script("/opt/it's/Deploy.dll", "/opt/it's/Deploy"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "'/usr/bin/dotnet' '/opt/Deploy.dll'",
            CompletionCommand.Script("/opt/Deploy.dll", "/usr/bin/dotnet"),
            StringComparison.Ordinal
        );
    }

    private static IEnumerable<string> Choose(string[] names, string? role, bool pending) =>
        MemberChoice.Of(Example.Topology, ClusterView.Parse(Healthy), names, role, pending).Select(static m => m.Name);
}
