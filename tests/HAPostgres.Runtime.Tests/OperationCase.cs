using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A command line that runs an operation, and the cluster on which it has work to do.</summary>
/// <param name="Conflicts">Commands that must be refused while it is unfinished.</param>
internal sealed record OperationCase(string Line, OperationKind Kind, string Conflicts, Func<TimeProvider, Task<InMemoryCluster>> Prepare)
{
    private const string Rolling = "deploy up restart drill drain";
    private const string Rotations = "secrets certs";
    private const string Repairs = "switchover failover reinit reload pause backup stop start promote";

    public static IReadOnlyDictionary<string, OperationCase> All { get; } =
        new Dictionary<string, OperationCase>
        {
            ["deploy new tasks"] = Deploy("", InMemoryRun.Manifest, InMemoryRun.RestartsTasks),
            ["deploy a setting"] = Deploy("", InMemoryRun.Manifest, InMemoryRun.Restarts),
            ["deploy a role"] = Deploy("", InMemoryRun.Manifest, InMemoryRun.MoreObjects),
            ["deploy two hosts"] = Deploy("", InMemoryRun.Manifest, InMemoryRun.Five),
            ["drop"] = Deploy(" --drop --confirm report --confirm reports", InMemoryRun.MoreObjects, InMemoryRun.Manifest),
            ["restore"] = new(
                "restore --name P --confirm orders",
                OperationKind.Restore,
                $"{Rolling} {Rotations} {Repairs}",
                BackupCluster.UpAsync
            ),
            ["restore a database"] = new(
                "restore --database app --name P --replace --confirm app",
                OperationKind.DatabaseRestore,
                "drill",
                BackupCluster.UpAsync
            ),
            ["rotate passwords"] = new("secrets rotate", OperationKind.Rotation, Rolling, RunningAsync),
            ["renew certificates"] = new("certs renew", OperationKind.Rotation, Rolling, RunningAsync),
            ["add a CA"] = new("certs rotate-ca", OperationKind.Rotation, Rolling, RunningAsync) { KeepsLocalKey = true },
            ["retire a CA"] = new("certs rotate-ca", OperationKind.Rotation, Rolling, After("certs rotate-ca")),
            ["promote"] = new("promote", OperationKind.Promote, "deploy up restart drill", static clock =>
                PairedAsync(StandbyCluster.UpAsync(clock))
            ),
            ["demote"] = new("demote", OperationKind.Demote, $"deploy up restart drill switchover reinit {Rotations}", static clock =>
                PairedAsync(StandbyCluster.PrimaryAsync(clock))
            ),
            ["stop"] = new("stop --confirm orders", OperationKind.Stop, $"{Rolling} {Rotations} restore switchover", RunningAsync),
            ["start"] = new("start", OperationKind.Start, $"{Rolling} {Rotations} restore", After("stop --confirm orders")),
            ["restart"] = new("restart", OperationKind.Restart, "drill", RunningAsync),
            ["roll back an upgrade"] = new(
                UpgradeRun.Rollback,
                OperationKind.Upgrade,
                $"{Rolling} {Rotations} {Repairs} restore resume",
                static async clock => (await UpgradeRun.UpgradedAsync(clock)).Edit(17)
            ),
            ["finish an import"] = new(UpgradeRun.Finish, OperationKind.Import, $"drill restore demote {Rotations}", static clock =>
                ImportRun.AfterAsync(clock, "deploy", "promote")
            ),
        };

    /// <summary>Whether the operation creates a CA key, which another machine cannot get from the swarm.</summary>
    public bool KeepsLocalKey { get; private init; }

    public static Task<CommandAnswer> RunAsync(InMemoryCluster cluster, string line)
    {
        string[] words = line.Split(' ');
        return cluster.RunAsync(CommandLine.Commands.Single(c => c.Name == words[0]), [.. words[1..], "--yes", "--timeout", "60s"]);
    }

    public static async Task Refused(InMemoryCluster cluster, string line, string words)
    {
        DeployException failure = await Assert.ThrowsAsync<DeployException>(() => RunAsync(cluster, line));
        Assert.Contains(words, $"{failure.Message} {failure.Remedy}", StringComparison.Ordinal);
    }

    private static Task<InMemoryCluster> RunningAsync(TimeProvider clock) => CommandRun.UpAsync(clock);

    private static Func<TimeProvider, Task<InMemoryCluster>> After(string line) =>
        clock => ClusterSnapshot.CloneAsync(clock, $"after {line}", async c =>
            {
                InMemoryCluster cluster = await RunningAsync(c);
                await RunAsync(cluster, line);
                return cluster;
            });

    private static async Task<InMemoryCluster> PairedAsync(Task<InMemoryCluster> deployed)
    {
        InMemoryCluster cluster = await deployed;
        cluster.Upstream.IsStandby = true;
        return cluster;
    }

    private static OperationCase Deploy(string options, string before, string after) =>
        new($"deploy{options}", OperationKind.Deploy, "restart drill", async clock =>
        {
            InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, before, "a", "b", "c", "d", "e");
            cluster.Open(after).Dispose();
            return cluster;
        });
}
