using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Workflows.Setup;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What <c>doctor --updates</c> finds, and who tells of it.</summary>
public class SecurityUpdateTests
{
    private const string Lacks = @"hapostgres/patroni:\S+ security updates available as of [-\d]+: libssl3t64, libpq5";

    [Fact]
    public void Doctor_plan_and_setup_name_an_image_until_it_is_replaced() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Updates = new("libssl3t64\nlibpq5\n");
            Assert.All(await ToldAsync(cluster), static told => Assert.DoesNotMatch(Lacks, told));

            await cluster.RunAsync(DoctorCommand.Definition, "--updates");
            Assert.All(await ToldAsync(cluster), static told => Assert.Matches(Lacks, told));

            await cluster.DeployAsync(InMemoryRun.NewImage);
            string[] later = await ToldAsync(cluster);
            Assert.All(later, static told => Assert.DoesNotMatch(Lacks, told));
            Assert.All(later, static told => Assert.Matches(@"hapostgres/pgbouncer:\S+ security updates", told));
        });

    [Fact]
    public void Only_an_answer_takes_the_place_of_the_last_one() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Updates = new("libssl3t64\nlibpq5\n");
            await cluster.RunAsync(DoctorCommand.Definition, "--updates");

            cluster.Updates = new("", 100, "E: Failed to fetch");
            string failed = await FindingsAsync(cluster, "--updates");
            Assert.Matches(@"could not read security updates of \S+/hapostgres/etcd:\S+: E: Failed to fetch", failed);
            Assert.Matches(Lacks, failed);

            cluster.Updates = new("");
            Assert.DoesNotMatch("security updates", await FindingsAsync(cluster, "--updates"));
        });

    private static async Task<string> FindingsAsync(InMemoryCluster cluster, params string[] arguments) =>
        string.Join(
            '\n',
            (await cluster.RunAsync(DoctorCommand.Definition, arguments))
                .Json.EnumerateArray()
                .Select(static f => $"{f.GetProperty("where")} {f.GetProperty("what")}")
        );

    private static async Task<string[]> ToldAsync(InMemoryCluster cluster)
    {
        using StringWriter setup = new();
        using CommandContext context = cluster.Open(cluster.Manifest) with
        {
            Report = new Reporter(json: true, setup, setup, redirected: true),
        };
        await ClusterSetup.RunAsync(context, [], CancellationToken.None);
        return
        [
            $"{setup}",
            await FindingsAsync(cluster),
            string.Join('\n', (await PlanCommand.MakeAsync(context, CancellationToken.None)).Notes),
        ];
    }
}
