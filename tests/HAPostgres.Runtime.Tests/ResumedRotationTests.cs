using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Postgres;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Rotations and deployments that another machine, or a release without the journal, left unfinished.</summary>
public class ResumedRotationTests
{
    private static readonly CancellationToken s_never = CancellationToken.None;

    [LongTheory]
    [InlineData("secrets rotate", "create secret orders_rewind_password_v1.2")]
    [InlineData("secrets rotate", "update orders_patroni-c")]
    [InlineData("certs renew", "create secret orders_patroni.")]
    public void Another_machine_finishes_a_rotation_and_the_first_one_adopts_its_values(string line, string after) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            Dictionary<string, string> copy = Files(cluster);
            using LoginWatch logins = new(cluster);
            using TrustWatch trust = new(cluster);
            await InterruptAsync(cluster, line, after);
            Dictionary<string, string> first = SwitchMachine(cluster, copy);

            DeployOutput.TookWhatItShowed((await RunAsync(cluster, line, s_never)).Said);
            await AssertFinishedAsync(cluster);

            string finished = cluster.Picture();
            SwitchMachine(cluster, first);
            await RunAsync(cluster, line, s_never);
            Assert.Equal(finished, cluster.Picture());
            await AssertFinishedAsync(cluster);
            logins.AssertNobodyLockedOut();
            trust.AssertNobodyDistrusted();
        });

    [LongFact]
    public void A_machine_without_the_key_of_the_new_CA_says_which_file_to_copy() =>
        VirtualTime.Run(static async clock =>
        {
            const string Line = "certs rotate-ca";
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            Dictionary<string, string> copy = Files(cluster);
            using TrustWatch trust = new(cluster);
            await InterruptAsync(cluster, Line, "update orders_patroni-c");
            (string path, string key) = SwitchMachine(cluster, copy)
                .Single(static f => f.Key.EndsWith("next/ca.key", StringComparison.Ordinal));

            Assert.Contains("copy tls/next/ca.key", (await RunAsync(cluster, Line, s_never)).Said, StringComparison.Ordinal);
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "Cannot sign", CertsCommand.Definition, "rotate-ca", "--yes");
            File.WriteAllText(path.Replace("next/", "", StringComparison.Ordinal), key);

            DeployOutput.TookWhatItShowed((await RunAsync(cluster, Line, s_never)).Said);
            await AssertFinishedAsync(cluster);
            trust.AssertNobodyDistrusted();
        });

    /// <summary>Apart from the journal, c8723b09 left the same lines in .env, files in tls/next, secrets and deployment records.</summary>
    [LongTheory]
    [InlineData("secrets rotate", "update orders_pgbouncer", InMemoryRun.Manifest)]
    [InlineData("certs renew", "create secret orders_patroni.", InMemoryRun.Manifest)]
    [InlineData("certs rotate-ca", "update orders_patroni-c", InMemoryRun.Manifest)]
    [InlineData("deploy", "update orders_patroni-c", InMemoryRun.RestartsTasks)]
    public void An_operation_without_a_journal_is_completed(string line, string after, string manifest) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext context = cluster.Open(manifest);
            await InterruptAsync(cluster, line, after);
            await UnfinishedOperation.Journal(context).ChangeAsync(static _ => [], s_never);

            DeployOutput.TookWhatItShowed((await RunAsync(cluster, line, s_never)).Said);

            Assert.DoesNotContain(cluster.Swarm.Names, static n => n.EndsWith("_v1.3", StringComparison.Ordinal));
            await AssertFinishedAsync(cluster);
        });

    [Fact]
    public void A_rotation_is_completed_after_a_lost_host_has_been_replaced() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c", "d");
            await InterruptAsync(cluster, "secrets rotate", "update orders_pgbouncer");
            cluster.Swarm.SetState("c", "down");
            await cluster.SetupAsync(InMemoryRun.Manifest, ("c", "d"));
            cluster.Settle();

            await RunAsync(cluster, "secrets rotate", s_never);

            await AssertFinishedAsync(cluster);
        });

    private static Task<CommandAnswer> RunAsync(InMemoryCluster cluster, string line, CancellationToken cancel) =>
        cluster.RunUntilAsync(CommandLine.Commands.Single(c => c.Name == line.Split(' ')[0]), [.. line.Split(' ')[1..], "--yes"], cancel);

    private static async Task InterruptAsync(InMemoryCluster cluster, string line, string after)
    {
        using CancellationTokenSource ctrlC = new();
        Action<string, string> others = cluster.Swarm.AfterChange;
        cluster.Swarm.AfterChange += (call, name) =>
        {
            if ($"{call} {name}".StartsWith(after, StringComparison.Ordinal))
                ctrlC.Cancel();
        };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => RunAsync(cluster, line, ctrlC.Token));
        cluster.Swarm.AfterChange = others;
        cluster.Settle();
    }

    private static async Task AssertFinishedAsync(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        Assert.Empty(await UnfinishedOperation.ReadAsync(context, s_never));
        Assert.Empty((await PlanCommand.MakeAsync(context, s_never)).Changes);
        Assert.DoesNotContain("_NEXT", File.ReadAllText(context.Secrets.EnvPath), StringComparison.Ordinal);
        Assert.All(RolePassword.All(context.Topology), r => Assert.Equal(cluster.Roles.Passwords[r.Role], Local(r.Target)));
        Assert.All(cluster.Swarm.Services.SelectMany(s => cluster.Swarm.Objects.MountedBy(s.Spec!.TaskTemplate!.ContainerSpec!)), f =>
            Assert.Equal(f.Value, Local(f.Key))
        );

        string? Local(string target)
        {
            SecretFile secret = context.Topology.Secrets.First(s => s.Target == target);
            return secret.Variable.Length > 0 ? context.ReadEnv()[secret.Variable] : File.ReadAllText(context.Secrets.TlsFile(secret.Key));
        }
    }

    private static Dictionary<string, string> Files(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return Directory.GetFiles(context.Secrets.FullPath, "*", SearchOption.AllDirectories).ToDictionary(static f => f, File.ReadAllText);
    }

    /// <returns>The files that the secrets directory had before.</returns>
    private static Dictionary<string, string> SwitchMachine(InMemoryCluster cluster, Dictionary<string, string> files)
    {
        Dictionary<string, string> before = Files(cluster);
        foreach (string path in before.Keys.Except(files.Keys))
            File.Delete(path);
        foreach ((string path, string text) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }
        return before;
    }
}
