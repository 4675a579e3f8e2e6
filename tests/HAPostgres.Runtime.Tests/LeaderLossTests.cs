using HAPostgres.InMemory;
using HAPostgres.Runtime.Workflows.Leaders;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Planned leader changes that would lose unlogged rows or undeclared slots.</summary>
public class LeaderLossTests
{
    private const string Unlogged = """ "allowLossOfUnloggedRows": true """;
    private const string Slots = """ "allowLossOfUndeclaredSlots": true """;

    private static readonly LeaderLosses.Found s_losses = new([new("shop", "public.carts", false, 8192, 1200)], [], ["debezium"]);

    [Theory]
    [InlineData("switchover")]
    [InlineData("drain a")]
    [InlineData("restart")]
    [InlineData("restart patroni-a")]
    [InlineData("certs renew")]
    [InlineData("deploy")]
    public void A_command_changes_nothing_until_the_listed_losses_are_confirmed(string line) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Work.Losses = s_losses;
            if (line == "deploy")
                cluster.Use(InMemoryRun.RestartsTasks);
            int starts = cluster.Patroni.Starts.Count;

            await cluster.RefusesAsync(line, "\"allowLossOfUnloggedRows\": true, \"allowLossOfUndeclaredSlots\": true");
            Assert.Equal(("patroni-a", starts), (cluster.Patroni.Leader, cluster.Patroni.Starts.Count));

            string said = (await cluster.RunAsync($"{line} --confirm orders")).Said;
            Assert.Contains(
                "the rows of the unlogged table public.carts in database shop (about 1,200, 8 kB)",
                said,
                StringComparison.Ordinal
            );
            Assert.Contains("the replication slot debezium", said, StringComparison.Ordinal);
        });

    [Fact]
    public void The_manifest_accepts_each_kind_of_loss_separately() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Work.Losses = s_losses;

            await cluster.Use(Manifest(Unlogged)).RefusesAsync("switchover", "loses the replication slot debezium");
            await cluster.Use(Manifest(Slots)).RefusesAsync("switchover", "loses the rows of the unlogged table public.carts");
            await cluster.Use(Manifest($"{Unlogged}, {Slots}")).SaysAsync("switchover", "public.carts");

            Assert.Equal("patroni-b", cluster.Patroni.Leader);

            static string Manifest(string patroni) => $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "patroni": { {{patroni}} } }""";
        });

    [Fact]
    public void A_leader_that_cannot_be_read_may_have_losses() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Work.Unreadable.Add("patroni-a");
            await cluster.RefusesAsync("switchover", "of patroni-a, which could not be read");
        });

    [Theory, InlineData("drain c"), InlineData("restart patroni-c"), InlineData("drain a --dry-run")]
    public void A_command_that_keeps_the_leader_needs_no_confirmation(string line) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Work.Losses = s_losses;
            Assert.Equal((ExitCode.Success, "patroni-a"), ((await cluster.RunAsync(line)).ExitCode, cluster.Patroni.Leader));
        });
}
