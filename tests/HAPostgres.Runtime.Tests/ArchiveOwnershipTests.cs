using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What commands do with an archive that another swarm's cluster has written.</summary>
public class ArchiveOwnershipTests
{
    private const string Manifest = """
        { "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] } }
        """;

    private const string Info = """
        [{"archive":[{"database":{"id":1,"repo-key":1},"id":"17-1","max":"000000010000000000000006","min":"000000010000000000000001"}],
          "backup":[{"archive":{"start":"000000010000000000000002"},"database":{"id":1,"repo-key":1},"error":false,"info":{"delta":1,"repository":{"delta":1},"size":1},
            "label":"20261130-100000F","timestamp":{"start":1796032800,"stop":1796032803},"type":"full"}],
          "db":[{"id":1,"repo-key":1,"system-id":1,"version":"17"}],"name":"orders",
          "repo":[{"cipher":"aes-256-cbc","key":1,"status":{"code":0,"message":"ok"}}],"status":{"code":0,"message":"ok"}}]
        """;

    [Theory]
    [InlineData("others", false, "now owns")]
    [InlineData("free", false, "now owns")]
    [InlineData("others", true, "another cluster is writing")]
    public void A_restore_takes_an_archive_over_where_nobody_writes(string owner, bool written, string said) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Repository.Owner = owner;
            cluster.Repository.HasForeignWal = written;
            await cluster.RefusesAsync(
                ExitCode.NotConfirmed,
                "backup-c belongs to a cluster in another swarm. If no WAL arrives there for 4 min",
                RestoreCommand.Definition,
                "--confirm",
                "x"
            );
            Assert.Empty(cluster.Repository.Done);

            CommandAnswer answer = await cluster.RunAsync(RestoreCommand.Definition, "--confirm", "orders");

            Assert.Equal(ExitCode.Success, answer.ExitCode);
            Assert.Equal(("leave", "take 240"), (cluster.Repository.Done[0], cluster.Repository.Done[^1]));
            Assert.Contains(said, answer.Said, StringComparison.Ordinal);
        });

    [Fact]
    public void A_restore_leaves_the_owner_of_its_own_archive_alone() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            Assert.Equal(ExitCode.Success, (await cluster.RunAsync(RestoreCommand.Definition, "--confirm", "orders")).ExitCode);
            Assert.DoesNotContain(cluster.Repository.Done, static d => d is "leave" || d.StartsWith("take", StringComparison.Ordinal));
        });

    [Fact]
    public void An_archive_is_taken_over_after_the_clusters_name_was_typed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            Assert.Equal(ExitCode.Success, (await cluster.RunAsync(BackupCommand.Definition, "take-over")).ExitCode);
            cluster.Repository.Owner = "others";
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "another swarm", BackupCommand.Definition, "take-over");
            Assert.Empty(cluster.Repository.Done);
            cluster.Repository.HasForeignWal = true;
            Assert.Equal(ExitCode.Failed, (await cluster.RunAsync(BackupCommand.Definition, "take-over", "--confirm", "orders")).ExitCode);
            cluster.Repository.HasForeignWal = false;
            Assert.Equal(ExitCode.Success, (await cluster.RunAsync(BackupCommand.Definition, "take-over", "--confirm", "orders")).ExitCode);
            Assert.Equal("ours", cluster.Repository.Owner);
        });

    [Fact]
    public void An_archive_whose_owner_could_not_be_read_is_not_taken_over_and_is_named_before_a_restore() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Repository.Faults["archive-owner"] = "no answer within 60 s";
            CommandAnswer answer = await cluster.RunAsync(BackupCommand.Definition, "take-over", "--confirm", "orders");
            Assert.Equal((ExitCode.Failed, false), (answer.ExitCode, answer.Json.GetProperty("taken").GetBoolean()));
            Assert.Contains("owns the archive: no answer within 60 s", answer.Said, StringComparison.Ordinal);
            await cluster.RefusesAsync(
                ExitCode.NotConfirmed,
                "which cluster owns the archive in backup-c",
                RestoreCommand.Definition,
                "--confirm",
                "x"
            );
        });

    [Fact]
    public void Backups_say_whose_the_archive_is() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Repository.Refusal = "its archive is of a cluster in the swarm x";
            CommandAnswer answer = await cluster.RunAsync(BackupsCommand.Definition);
            Assert.Equal(
                (ExitCode.Failed, cluster.Repository.Refusal),
                (answer.ExitCode, answer.Json.GetProperty("repositories")[0].GetProperty("fault").GetString())
            );
        });

    private static async Task<InMemoryCluster> UpAsync(TimeProvider clock)
    {
        InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
        cluster.Repository.Info = Info;
        return cluster;
    }
}
