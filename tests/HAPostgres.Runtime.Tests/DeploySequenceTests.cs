using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary><c>deploy</c> has one plan and one confirmation.</summary>
public class DeploySequenceTests
{
    private const string NewTag = """ "images": { "tag": "2" }, """;

    [LongFact]
    public void Images_changes_and_an_import_are_confirmed_once_before_anything_is_built() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ImportRun.AfterAsync(clock);
            InMemoryImages images = WithEngines(cluster.Use(ImportRun.ImportManifest(ImportRun.Source + NewTag)));
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "Apply this plan?", DeployCommand.Definition);
            Assert.Empty(images.Built);

            Assert.Matches("^build-images copy-images .* record .* complete start copy$", await OnePlanAsync(cluster, "y"));
        });

    [Fact]
    public void An_import_is_checked_after_the_images_and_before_any_service_changes() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ImportRun.AfterAsync(clock);
            WithEngines(cluster.Use(ImportRun.ImportManifest(ImportRun.Source + NewTag)));
            cluster.Import.Obstacles = ["The source is newer."];

            await cluster.RefusesAsync("deploy", "The source is newer.");
        });

    [LongFact]
    public void An_upgrade_with_its_images_and_its_finish_with_the_remaining_changes_are_each_confirmed_once() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpgradeRun.ReadyAsync(clock);
            InMemoryImages images = WithEngines(cluster);
            await cluster.RefusesAsync("deploy", "not confirmed");
            Assert.Empty(images.Built);

            Assert.Matches("^build-images .* upgrade ", await OnePlanAsync(cluster, "orders"));
            Assert.Contains("trial", cluster.Upgrade.Done);
            Assert.Matches("^finish .* update complete$", await OnePlanAsync(cluster, "orders", "--finish"));
            await cluster.AssertCompleteAsync(17, 18);
        });

    [Theory]
    [InlineData("warnings", ExitCode.NotConfirmed)]
    [InlineData("obstacles", ExitCode.Failed)]
    public void The_confirmation_does_not_cover_what_a_later_trial_finds(string finding, ExitCode code) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpgradeRun.ReadyAsync(clock);
            WithEngines(cluster);
            string[] found = ["Found by the trial."];
            cluster.Upgrade.Trial = finding == "obstacles" ? new(0, 4, found, [], "") : new(0, 4, [], found, "");

            DeployException failure = await Assert.ThrowsAsync<DeployException>(() => DeployAsync(cluster, [], "orders", "no"));

            Assert.Contains("Found by the trial.", failure.Message, StringComparison.Ordinal);
            Assert.Equal((code, "prepared"), (failure.ExitCode, cluster.Upgrade.Phase));
        });

    [Fact]
    public void The_plan_of_a_finish_lists_the_changes_that_the_import_deferred() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ImportRun.AfterAsync(clock, "deploy", "promote");
            cluster.Use(ImportRun.ImportManifest().Replace("120", "130", StringComparison.Ordinal));

            Assert.Matches("finish remove record .*objects complete$", await OnePlanAsync(cluster, "orders", "--finish"));
        });

    [Fact]
    public void A_rebuild_prompts_only_after_it_has_listed_the_packages() =>
        ImageSupplyTests.Run(
            static async (cluster, images) =>
            {
                await ImageSupplyTests.UpAsync(cluster);
                images.Versions["patroni"] = "2";

                CommandAnswer run = await DeployAsync(cluster, ["--rebuild"], "y");

                Assert.Matches("(?s)libssl 1 -> 2.*copy images.*patroni-a.*Apply this plan", run.Said);
            }
        );

    [LongFact]
    public void A_blocked_edit_does_not_prevent_a_finish() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ImportRun.AfterAsync(clock, "deploy", "promote");
            cluster.Use(ImportRun.ImportManifest(ImportRun.Source + """ "secrets": { "names": { "rewind_password": "x" } }, """));

            await cluster.FailsAsync(UpgradeRun.Finish, "secret x is missing");

            await cluster.AssertEndedAsync("finished");
        });

    [Fact]
    public void Changes_that_cannot_be_planned_without_the_images_are_listed_after_them() =>
        ImageSupplyTests.Run(
            static async (cluster, images) =>
            {
                await ImageSupplyTests.SetupAsync(cluster);
                images.Images.Clear();
                cluster.Swarm.FailureOf = (_, _) => images.Images.Count > 0 ? null : "No such image";

                CommandAnswer run = await DeployAsync(cluster, [], "y");

                Assert.Contains("planned after the listed steps", run.Said, StringComparison.Ordinal);
                DeployOutput.TookWhatItShowed(run.Said);
                await cluster.AssertNoChangesAsync();
            }
        );

    private static InMemoryImages WithEngines(InMemoryCluster cluster)
    {
        InMemoryImages images = new(cluster);
        cluster.Engines = new(images, InMemoryImages.Manager, cluster.Swarm.Nodes[0].ID);
        return images;
    }

    private static Task<CommandAnswer> DeployAsync(InMemoryCluster cluster, string[] options, params string[] answers) =>
        cluster.AnswerAsync(DeployCommand.Definition, options, answers, CancellationToken.None);

    /// <returns>The kinds of the steps.</returns>
    private static async Task<string> OnePlanAsync(InMemoryCluster cluster, string answer, params string[] options)
    {
        CommandAnswer preview = await DeployAsync(cluster, [.. options, "--dry-run"]);
        CommandAnswer run = await DeployAsync(cluster, options, answer);
        int count = DeployOutput.TookWhatItShowed(run.Said);
        Assert.Equal(Enumerable.Range(1, count).Select(i => $"step {i} of {count}"), run.StepNumbers.TakeLast(count));
        Assert.Equal($"{preview.Json.GetProperty("steps")}", $"{run.Json.GetProperty("steps")}");
        return string.Join(' ', run.Json.GetProperty("steps").EnumerateArray().Select(static s => s.GetProperty("kind").GetString()));
    }
}
