using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class BackupLossTests
{
    private const string LostEarlier = """, "lost": [{"label": "20261123-100000F", "stop": 1795428003, "noticed": 1796032700}]""";

    /// <summary>The only backup of <see cref="BackupCluster.Info"/>, which pgBackRest still lists.</summary>
    private const string LostOnly = """
        , "absent": ["20261130-100000F"], "lost": [{"label": "20261130-100000F", "stop": 1796032803, "noticed": 1796033000}]
        """;

    [Theory]
    [InlineData(LostEarlier, "Warning", 1, "20261123-100000F of 2026-11-23 10:00:03 UTC.*only to times since 2026-11-30 10:00:03 UTC")]
    [InlineData(LostOnly, "Problem", 0, "20261130-100000F.*not possible until a new backup finishes")]
    public void Doctor_backups_and_status_report_a_loss(string facts, string severity, int remaining, string text) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            cluster.Repository.MoreFacts = facts;

            JsonElement finding = Assert.Single(await FindingsAsync(cluster, "backups-lost"));
            CommandAnswer backups = await cluster.RunAsync(BackupsCommand.Definition);
            CommandAnswer status = await cluster.RunAsync(StatusCommand.Definition);

            Assert.Equal(severity, finding.GetProperty("severity").GetString(), ignoreCase: true);
            Assert.Matches(text, finding.GetProperty("what").GetString());
            Assert.Equal(severity == "Problem" ? ExitCode.Failed : ExitCode.Success, backups.ExitCode);
            Assert.Equal(1, backups.Json.GetProperty("lost").GetArrayLength());
            Assert.Equal(remaining, backups.Json.GetProperty("backups").GetArrayLength());
            Assert.Contains("lost 1 backup", status.Json.GetRawText(), StringComparison.Ordinal);
        });

    [Fact]
    public void An_unreadable_inventory_or_repository_is_no_loss() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            cluster.Repository.MoreFacts = """, "lost": [], "lossUnknown": "password authentication failed" """;

            CommandAnswer backups = await cluster.RunAsync(BackupsCommand.Definition);
            Assert.Equal(ExitCode.Success, backups.ExitCode);
            Assert.EndsWith("authentication failed", backups.Json.GetProperty("notKnown")[0].GetString(), StringComparison.Ordinal);
            Assert.Single(await FindingsAsync(cluster, "backup-loss-unknown"));

            (cluster.Repository.Info, cluster.Repository.MoreFacts) = ("""{"fault": "no route"}""", LostEarlier);
            Assert.Empty(await FindingsAsync(cluster, "backups-lost"));
        });

    [Theory]
    [InlineData(1796032900, false)]
    [InlineData(1796032700, true)]
    public void A_verification_is_outdated_if_every_backup_is_newer(long ended, bool outdated) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            cluster.Repository.Verified = UpgradeRun.Verification(DateTimeOffset.FromUnixTimeSeconds(ended));

            CommandAnswer backups = await cluster.RunAsync(BackupsCommand.Definition);

            Assert.Equal(outdated, backups.Json.GetProperty("verified")[0].GetProperty("outdated").GetBoolean());
        });

    [Theory]
    [InlineData(ManualBackup.Interrupted, "The backup to backup-c was interrupted: the cause.")]
    [InlineData("failed", "The backup to backup-c failed: the cause.")]
    public void A_failed_manual_backup_shows_its_cause_and_recommends_no_log(string code, string message) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            var run = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job => job.Request is ManualBackup.Request ? JobAnswer.Failure("the cause", code) : run(job);

            var failure = await Assert.ThrowsAsync<DeployException>(() => cluster.RunAsync(BackupCommand.Definition, "--diff"));

            Assert.Equal(message, failure.Message);
            Assert.EndsWith("run 'backup --diff' again.", failure.Remedy, StringComparison.Ordinal);
            Assert.DoesNotContain("logs", failure.Remedy, StringComparison.Ordinal);
        });

    private static async Task<IEnumerable<JsonElement>> FindingsAsync(InMemoryCluster cluster, string id) =>
        (await cluster.RunAsync(DoctorCommand.Definition)).Json.EnumerateArray().Where(f => f.GetProperty("id").GetString() == id);
}
