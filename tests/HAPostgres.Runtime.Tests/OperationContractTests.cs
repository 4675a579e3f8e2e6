using System.Text.Json;
using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The behavior that every operation of the workflow runner shares.</summary>
[Trait("Category", "Slow")]
public class OperationContractTests
{
    /// <summary>Commands that delete data on purpose are not confirmed. The others are ordered so that the cluster ends up running.</summary>
    private static readonly string[] s_others =
    [
        "setup",
        "reload",
        "backup",
        "restore-point Q",
        "drill",
        "remove --all-data",
        "restore",
        "reinit patroni-c",
        "failover --to patroni-b",
        "switchover",
        "pause",
        "resume",
        "secrets rotate",
        "certs renew",
        "restart",
        "drain c --dry-run",
        "deploy",
        "up",
        "promote",
        "demote",
        "stop --confirm CLUSTER",
        "start",
    ];

    private static readonly string[] s_longCases = ["add a CA", "retire a CA", "rotate passwords", "deploy two hosts", "finish an import"];

    public static IEnumerable<TheoryDataRow<string>> Cases =>
        OperationCase.All.Keys.Select(static n => new TheoryDataRow<string>(n) { Skip = s_longCases.Contains(n) ? LongTests.Skip : null });

    [Fact]
    public void The_cases_cover_every_operation_and_every_changing_command()
    {
        // A repair has no steps to resume. RepairSafetyTests covers its journal, and DrainTests covers both halves of a drain.
        Assert.Equal(
            [OperationKind.Repair, OperationKind.Drain],
            Enum.GetValues<OperationKind>().Except(OperationCase.All.Values.Select(static c => c.Kind))
        );
        Assert.Empty(
            CommandLine
                .Commands.Where(static c => c.Guard.WhileUnfinished != WhileUnfinished.Allowed)
                .Select(static c => c.Name)
                .Except(s_others.Select(NameOf))
        );
    }

    [Theory, MemberData(nameof(Cases))]
    public void An_operation_that_is_killed_after_any_step_resumes_on_another_machine(string name)
    {
        OperationCase operation = OperationCase.All[name];
        (int steps, string expected) = (0, "");
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await operation.Prepare(clock);
            steps = await PreviewAndRunAsync(cluster, operation.Line);
            expected = await EndStateAsync(cluster);
        });
        Assert.NotEqual(0, steps);
        foreach (int step in LongTests.Sample(Enumerable.Range(1, steps), few: 1))
            VirtualTime.Run(async clock =>
            {
                TestContext.Current.TestOutputHelper!.WriteLine($"killed after step {step} of {steps}");
                using InMemoryCluster cluster = await operation.Prepare(clock);
                Dictionary<string, string> copy = SecretFiles(cluster);
                await KillAsync(cluster, operation.Line, step);
                if (!operation.KeepsLocalKey)
                    ReplaceSecretFiles(cluster, copy);

                JsonElement shown = Assert.Single(
                    (await OperationCase.RunAsync(cluster, "status")).Json.GetProperty("unfinished").EnumerateArray()
                );
                Assert.Contains($"'{NameOf(operation.Line)}", shown.GetProperty("remedy").GetString(), StringComparison.Ordinal);
                await RunOthersAsync(cluster, operation);
                await PreviewAndRunAsync(cluster, operation.Line);

                Assert.Equal(expected, await EndStateAsync(cluster));
            });
    }

    /// <summary>Checks that a dry run changes nothing and lists the steps that are then executed.</summary>
    /// <returns>The number of steps.</returns>
    private static async Task<int> PreviewAndRunAsync(InMemoryCluster cluster, string line)
    {
        (string picture, Dictionary<string, string> files) = (Picture(cluster), SecretFiles(cluster));
        CommandAnswer preview = await OperationCase.RunAsync(cluster, $"{line} --dry-run");
        Assert.Equal(picture, Picture(cluster));
        Assert.Equal(files, SecretFiles(cluster));

        CommandAnswer run = await OperationCase.RunAsync(cluster, line);
        Assert.True(Steps(preview) == Steps(run), $"The steps differ:\n{preview.Said}\n{run.Said}");
        int count = run.Json.GetProperty("steps").GetArrayLength();
        Assert.Equal(
            Enumerable.Range(1, count).Select(static i => $"{i}"),
            run.StepNumbers.TakeLast(count).Select(static s => s.Split(' ')[1])
        );
        return count;

        // etcd's leader restarts last, and an earlier step can move it. Only the set of etcd members must therefore match.
        static string Steps(CommandAnswer answer)
        {
            const string Member = @"etcd-[a-z]\b";
            string steps = $"{answer.Json.GetProperty("steps")}";
            return Regex.Replace(steps, Member, "etcd") + string.Concat(Regex.Matches(steps, Member).Select(static m => m.Value).Order());
        }
    }

    private static async Task RunOthersAsync(InMemoryCluster cluster, OperationCase operation)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        foreach (string line in s_others.Select(l => l.Replace("CLUSTER", context.Topology.Name, StringComparison.Ordinal)))
        {
            OperationKind? kind = CommandLine.Commands.Single(c => c.Name == NameOf(line)).Guard.Operation;
            bool conflicts = operation.Conflicts.Split(' ').Contains(NameOf(line));
            // A command that takes the operation's place would leave nothing to resume.
            if (operation.Kind == OperationKind.DatabaseRestore && kind == OperationKind.Restore)
                kind = operation.Kind;
            if (!conflicts && kind is { } next && Conflicts.Replaces(operation.Kind, next))
                continue;
            string before = Picture(cluster);
            Exception? failure = await Record.ExceptionAsync(() => OperationCase.RunAsync(cluster, line));
            Assert.True(failure is null or DeployException, $"{line}: {failure}");
            if (!conflicts)
                continue;
            Assert.True(
                failure?.Message.Contains("Nothing was changed", StringComparison.Ordinal),
                $"'{line}' was not refused: {failure?.Message}"
            );
            Assert.Equal(before, Picture(cluster));
        }
    }

    /// <summary>Cuts the connection to the swarm when the runner is about to record that the step is complete.</summary>
    internal static async Task KillAsync(InMemoryCluster cluster, string line, int step)
    {
        List<string> records = [];
        bool killed = false;
        cluster.Swarm.BeforeChange = (call, name) =>
        {
            if (name.Contains("_journal_", StringComparison.Ordinal))
            {
                bool creates = call.StartsWith("create", StringComparison.Ordinal);
                killed |= records.Count == step && (creates || name == records[^1]);
                if (creates)
                    records.Add(name);
            }
            if (killed)
                throw new HttpRequestException("Connection refused");
        };
        Exception failure = await Assert.ThrowsAnyAsync<Exception>(() => OperationCase.RunAsync(cluster, line));
        Assert.True(killed, $"{failure}");
        cluster.Swarm.BeforeChange = static (_, _) => { };
    }

    /// <summary>The state without generated names and secrets, and without the leader's identity.</summary>
    private static async Task<string> EndStateAsync(InMemoryCluster cluster)
    {
        cluster.Settle();
        using CommandContext context = cluster.Open(cluster.Manifest);
        Assert.Empty(await UnfinishedOperation.ReadAsync(context, CancellationToken.None));
        Assert.Empty(cluster.Roles.LockedOut());
        using Client.ClusterClient client = new(context);
        Assert.Empty((await client.PlanAsync()).Changes);
        return string.Join(
            '\n',
            [
                .. cluster.Swarm.Services.Select(s => $"{s.Spec!.Name}: {cluster.Swarm.RunningTasks(s.Spec.Name!).Count}").Order(),
                .. cluster.Catalog.RolesAndDatabases,
                .. cluster.Patroni.Running,
                $"standby: {cluster.Patroni.IsStandby}",
                $"trusted CAs: {File.ReadAllText(context.Secrets.CaPath).Split("BEGIN").Length - 1}",
            ]
        );
    }

    internal static string Picture(InMemoryCluster cluster) =>
        string.Join(
            '\n',
            cluster
                .Picture()
                .Split('\n')
                .Concat(cluster.Swarm.Services.Select(static s => $"{s.Spec!.Name} {s.Version!.Index}"))
                .Where(static l => !l.Contains("-lock", StringComparison.Ordinal))
        );

    private static Dictionary<string, string> SecretFiles(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return Directory.GetFiles(context.Secrets.FullPath, "*", SearchOption.AllDirectories).ToDictionary(static f => f, File.ReadAllText);
    }

    private static void ReplaceSecretFiles(InMemoryCluster cluster, Dictionary<string, string> files)
    {
        foreach (string file in SecretFiles(cluster).Keys.Except(files.Keys))
            File.Delete(file);
        foreach ((string file, string content) in files)
            File.WriteAllText(file, content);
    }

    private static string NameOf(string line) => line.Split(' ')[0];
}
