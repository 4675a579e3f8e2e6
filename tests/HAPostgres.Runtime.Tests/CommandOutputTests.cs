using System.CommandLine;
using System.Reflection;
using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>
/// Command output without a terminal. Set HAPOSTGRES_UPDATE_SNAPSHOTS=1 to rewrite the files in Snapshots. The in-memory cluster accepts
/// no PostgreSQL connections, which <c>status</c> and <c>doctor</c> report.
/// </summary>
public class CommandOutputTests
{
    private const string Restore = "restore --time \"2026-11-30 10:41:59+00\" --confirm orders";

    [Fact]
    public void Deploying_one_role_matches_the_snapshot() =>
        VirtualTime.Run(static async clock =>
        {
            const string Before = """{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "roles": ["app"] } }""";
            const string After = """{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "roles": ["app", "report"] } }""";
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Before);
            await cluster.SetupAsync(After);
            AssertSnapshot("deploy", await RunAsync(cluster, "deploy --yes"));
        });

    [Theory]
    [InlineData(Restore)]
    [InlineData("status")]
    [InlineData("doctor")]
    public void Default_output_matches_the_snapshot(string command) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = command == Restore ? await BackupCluster.UpAsync(clock) : await CommandRun.UpAsync(clock);
            if (command == "doctor")
                cluster.Patroni.Broken.UnionWith(["patroni-b", "patroni-c"]);
            AssertSnapshot(command.Split(' ')[0], await RunAsync(cluster, command));
        });

    [Fact]
    public void Restore_prints_the_backup_before_stopping_members_and_each_phase_as_it_starts() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            using StringWriter output = new();
            Dictionary<string, string> printed = [];
            cluster.Repository.During = job => printed[job.Purpose] = output.ToString();

            await RunAsync(cluster, Restore, output);

            Assert.Matches("(?s)20261130-100000F.*3 of 11: stop.*5 of 11: restore patroni-a", printed["restore"]);
            Assert.DoesNotContain("of 11: rename", printed["restore"], StringComparison.Ordinal);
            Assert.Contains("of 11: rename", printed["aside"], StringComparison.Ordinal);
        });

    [Theory]
    [InlineData("setup --yes", "setup")]
    [InlineData("deploy --yes", "deployed")]
    [InlineData("switchover --yes", "leader")]
    [InlineData("restart --yes", "restarted")]
    [InlineData("restart --poolers --yes", "restarted")]
    [InlineData("reinit patroni-b --confirm patroni-b", "reinitialized")]
    [InlineData("pause --yes", "maintenance")]
    [InlineData("secrets rotate --yes", "rotated")]
    [InlineData("certs renew --yes", "rotated")]
    [InlineData("restore --discard --confirm orders", "discarded")]
    [InlineData("stop --confirm orders", "stopped")]
    [InlineData("remove --yes", "removed")]
    public void A_changing_command_prints_steps_and_then_one_result(string command, string result) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            string[] lines = (await RunAsync(cluster, command)).TrimEnd().Split('\n');
            Assert.Contains(lines, static line => Regex.IsMatch(line, @"s\] ([A-Z]\w+ing|step 1 of) "));
            Assert.Equal(lines[^1], Assert.Single(lines, line => line.Contains($"] {result}: ", StringComparison.Ordinal)));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Summaries_and_service_lines_require_verbose(bool verbose) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string output = await RunAsync(cluster, verbose ? "remove --yes --verbose" : "remove --yes");
            Assert.Equal(verbose, output.Contains("summary:", StringComparison.Ordinal));
            Assert.Equal(verbose, output.Contains("orders_patroni-a", StringComparison.Ordinal));
        });

    [Fact]
    public void Library_callers_receive_steps_and_details()
    {
        Lines lines = [];
        Reporter report = new(lines);
        report.Step("Stopping");
        report.Detail("service", "removed");
        Assert.Equal([("step", "Stopping"), ("service", "removed")], lines.Select(static l => (l.Subject, l.Text)));
    }

    [Fact]
    public void Option_help_mentions_only_options_that_the_command_accepts() =>
        Assert.All(CommandLine.Commands, static command =>
            Assert.Empty(
                command
                    .Options.SelectMany(static o => Regex.Matches(o.Description!, "--[a-z-]+"))
                    .Select(static m => m.Value)
                    .Except(command.Options.Concat(GlobalOptions.All).Select(static o => o.Name))
            )
        );

    private static async Task<string> RunAsync(InMemoryCluster cluster, string line)
    {
        using StringWriter output = new();
        await RunAsync(cluster, line, output);
        return output.ToString();
    }

    private static async Task RunAsync(InMemoryCluster cluster, string line, TextWriter output)
    {
        ParseResult parsed = CommandRun.Parse(line);
        Assert.Empty(parsed.Errors);
        CommandDefinition command = CommandLine.Commands.Single(c => c.Name == parsed.CommandResult.Command.Name);
        RunOptions options = GlobalOptions.Read(parsed);
        using CommandContext context = cluster.Open(cluster.Manifest) with
        {
            Options = options,
            Report = new Reporter(json: false, output, output, redirected: true) { Verbose = options.Verbose },
        };
        await command.RunAsync(context, parsed, CancellationToken.None);
    }

    private static void AssertSnapshot(string name, string output)
    {
        output = Regex.Replace(output.ReplaceLineEndings("\n"), @"(?m)^\[ *[\d.]+s\]", "[time]");
        output = Regex.Replace(output, @"\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ", "YYYY-MM-DD hh:mm:ssZ");
        output = Regex.Replace(output, @"before-\d{8}-\d{6}", "before-TIME");
        output = Regex.Replace(output, "[0-9a-f]{12}", "HASH");
        output = Regex.Replace(output, @"HASH: \d+ bytes", "HASH: N bytes");
        // These errors come from real loopback sockets, so they depend on the machine and its load.
        output = Regex.Replace(output, @"(?m)^\[time\] (patroni|ports): .*this machine.*\n", "");
        output = Regex.Replace(output, @"(?m)(?<=^\w:\d+ +no +)\S.*|(?<=this machine fail: ).*(?=\. What to do)", "CONNECTION ERROR");
        output = Regex.Replace(output, "(?m) +$", "");
        string directory = typeof(CommandOutputTests)
            .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(static a => a.Key == "Snapshots")
            .Value!;
        string path = Path.Combine(directory, $"{name}.txt");
        if (Environment.GetEnvironmentVariable("HAPOSTGRES_UPDATE_SNAPSHOTS") == "1")
            File.WriteAllText(path, output);
        Assert.Equal(File.ReadAllText(path).ReplaceLineEndings("\n"), output);
    }

    private sealed class Lines : List<ProgressLine>, IProgress<ProgressLine>
    {
        public void Report(ProgressLine value) => Add(value);
    }
}
