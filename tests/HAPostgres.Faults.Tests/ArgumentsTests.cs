using Xunit;

namespace HAPostgres.Faults;

public class ArgumentsTests
{
    private static readonly string[] s_known = ["switchover", "host-cut"];

    [Fact]
    public void Without_arguments_every_fault_is_run_once_with_version_17()
    {
        Arguments arguments = Arguments.Parse([], s_known);

        Assert.Null(arguments.Mistake);
        Assert.Equal(s_known, arguments.Faults);
        Assert.Equal((1, 17), (arguments.Runs, arguments.Version));
    }

    [Fact]
    public void Faults_and_options_come_in_any_order()
    {
        Arguments arguments = Arguments.Parse(["--runs", "5", "host-cut", "--version", "18", "host-cut"], s_known);

        Assert.Null(arguments.Mistake);
        Assert.Equal(["host-cut"], arguments.Faults);
        Assert.Equal((5, 18), (arguments.Runs, arguments.Version));
    }

    [Fact]
    public void The_hand_written_stack_has_faults_of_its_own()
    {
        Arguments arguments = Arguments.Parse(["--hand-written"], s_known);

        Assert.True(arguments.HandWritten);
        Assert.Equal(Running.HandWritten.Faults, arguments.Faults);
    }

    [Fact]
    public void A_comparison_alternates_between_the_stacks()
    {
        Arguments arguments = Arguments.Parse(["--compare", "--runs", "5", "deploy", "switchover"], FaultCatalogue.Names);

        Assert.Equal(
            [
                (false, 1, "deploy switchover"),
                (true, 2, "switchover"),
                (false, 2, "deploy switchover"),
                (true, 2, "switchover"),
                (false, 2, "deploy switchover"),
                (true, 1, "switchover"),
            ],
            arguments.Deployments().Select(static a => (a.HandWritten, a.Runs, string.Join(' ', a.Faults)))
        );
        Assert.Equal(Results.ReliabilitySummary.MainFaults, Arguments.Parse(["--compare"], FaultCatalogue.Names).Faults);
    }

    [Fact]
    public void A_comparison_can_include_an_earlier_release() =>
        Assert.Equal(
            ["HAPostgres", "Earlier release", "Baseline", "Earlier release", "HAPostgres"],
            Arguments.Parse(["--compare", "--release", "ff90a361", "--runs", "2"], s_known).Deployments().Select(static a => a.Stack)
        );

    [Fact]
    public void A_series_at_random_has_a_seed_and_a_length()
    {
        Arguments arguments = Arguments.Parse(["--minutes", "3", "--random", "0"], s_known);

        Assert.Null(arguments.Mistake);
        Assert.Equal((0, 3), (arguments.Seed, arguments.Minutes));
        Assert.Equal(20, Arguments.Parse(["--random", "1", "--runs", "20"], s_known).Runs);
        Assert.Null(arguments.FaultCount);
        Assert.Equal(20, Arguments.Parse(["--random", "1", "--faults", "20"], s_known).FaultCount);
        Assert.False(arguments.EtcdHostPort);
        Assert.True(Arguments.Parse(["--random", "0", "--etcd-host-port"], s_known).EtcdHostPort);
        Assert.Null(Arguments.Parse([], s_known).Seed);
    }

    [Fact]
    public void During_a_rotation_nothing_is_deployed()
    {
        Arguments arguments = Arguments.Parse(["--during-rotation"], ["deploy", "switchover", "rotation-host-cut"]);

        Assert.True(arguments.DuringRotation);
        Assert.Equal(["switchover"], arguments.Faults);
        Assert.Contains(
            "--during-rotation cannot",
            Arguments.Parse(["deploy", "--during-rotation"], ["deploy"]).Mistake,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Its_faults_are_in_the_catalogue() => Assert.Empty(Running.HandWritten.Faults.Except(FaultCatalogue.Names));

    [Theory]
    [InlineData("--hand-written does not support the fault 'deploy'", "deploy", "--hand-written")]
    [InlineData("--hand-written runs with PostgreSQL 17 only", "--hand-written", "--version", "18")]
    [InlineData("--runs must be an integer from 1 to 100, not '0'", "--runs", "0")]
    [InlineData("--runs must be an integer from 1 to 100, not 'x'", "--runs", "x")]
    [InlineData("--runs must be an integer from 1 to 100, not ''", "--runs")]
    [InlineData("--compare cannot be combined with --version", "--compare", "--version", "18")]
    [InlineData("--release requires --compare", "--release", "ff90a361")]
    [InlineData("--resume requires --compare", "--resume")]
    [InlineData("--release must be the hash of a commit, such as ff90a361, not 'main'", "--compare", "--release", "main")]
    [InlineData("not '16'", "--version", "16")]
    [InlineData("--random must be an integer seed from 0 to 2147483547, not 'x'", "--random", "x")]
    [InlineData("--minutes must be an integer from 1 to 1000, not '0'", "--random", "1", "--minutes", "0")]
    [InlineData("--faults must be an integer from 1 to 1000, not '0'", "--random", "1", "--faults", "0")]
    [InlineData("--faults requires --random SEED, and cannot be combined with --minutes", "--faults", "5")]
    [InlineData(
        "--faults requires --random SEED, and cannot be combined with --minutes",
        "--random",
        "1",
        "--faults",
        "5",
        "--minutes",
        "5"
    )]
    [InlineData("--minutes requires --random SEED", "--minutes", "5")]
    [InlineData("--etcd-host-port requires --random SEED", "host-cut", "--etcd-host-port")]
    [InlineData("--random cannot be combined", "--random", "1", "host-cut")]
    [InlineData("--random cannot be combined", "--random", "1", "--hand-written")]
    [InlineData("unknown option '--run'", "--run", "5")]
    [InlineData("unknown fault 'host-cat'", "host-cat")]
    public void A_mistake_is_named(string mistake, params string[] args) =>
        Assert.Contains(mistake, Arguments.Parse(args, s_known).Mistake, StringComparison.Ordinal);
}
