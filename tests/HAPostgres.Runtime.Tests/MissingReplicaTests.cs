using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Etcd;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What the commands report and permit while the replicas that have the commits are down.</summary>
public class MissingReplicaTests
{
    [Fact]
    public void Doctor_names_the_members_for_which_a_failover_waits() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.LeaderlessAsync(clock, InMemoryRun.Quorum);
            Assert.DoesNotContain("It waits for", await DoctorAsync(cluster), StringComparison.Ordinal);

            cluster.Patroni.Broken.Add("patroni-c");

            Assert.Contains("It waits for patroni-c or the former leader patroni-a", await DoctorAsync(cluster), StringComparison.Ordinal);
        });

    [Fact]
    public void Unreplicated_commits_need_a_typed_confirmation_and_are_reported() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.Quorum);
            cluster.Patroni.Broken.UnionWith(["patroni-b", "patroni-c"]);
            Assert.Contains("resume --unreplicated", await DoctorAsync(cluster), StringComparison.Ordinal);

            await cluster.RefusesAsync(ExitCode.NotConfirmed, "only on patroni-a", ResumeCommand.Definition, "--unreplicated", "--yes");
            Assert.True(cluster.Patroni.CommitsWait);
            await cluster.RunAsync(ResumeCommand.Definition, "--unreplicated", "--confirm", "orders");

            Assert.False(cluster.Patroni.CommitsWait);
            Assert.Contains("commits-unreplicated", await DoctorAsync(cluster), StringComparison.Ordinal);
        });

    [Fact]
    public void Without_a_leader_the_error_has_the_response_of_each_member() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.LeaderlessAsync(clock, InMemoryRun.Quorum);

            await cluster.RefusesAsync(ExitCode.Failed, "patroni-b: it is a replica", ResumeCommand.Definition, "--unreplicated");
        });

    [Fact]
    public void No_exception_is_stored_while_a_replica_streams() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.Quorum);

            CommandAnswer answer = await cluster.RunAsync(ResumeCommand.Definition, "--unreplicated", "--confirm", "orders");

            Assert.Contains("nothing was changed", answer.Said, StringComparison.Ordinal);
            Assert.Null(cluster.Patroni.Dynamic[ClusterRecord.Unreplicated]);
        });

    [Fact]
    public void A_failover_to_the_last_member_warns_that_commits_wait() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.LeaderlessAsync(clock, InMemoryRun.Quorum);
            cluster.Patroni.Broken.Add("patroni-c");

            CommandAnswer answer = await cluster.RunAsync(FailoverCommand.Definition, "--confirm", "patroni-b");

            Assert.Contains("resume --unreplicated", answer.Said, StringComparison.Ordinal);
        });

    private static async Task<string> DoctorAsync(InMemoryCluster cluster) =>
        (await cluster.RunAsync(DoctorCommand.Definition)).Json.ToString();
}
