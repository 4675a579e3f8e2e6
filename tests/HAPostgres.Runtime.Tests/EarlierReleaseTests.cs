using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What earlier releases left in a swarm: tests/releases has it as they wrote it.</summary>
public class EarlierReleaseTests
{
    private static readonly string s_releases = Path.Combine(AppContext.BaseDirectory, "releases");

    public static TheoryData<string> Clusters =>
        [
            .. Directory
                .GetFiles(s_releases, "record.json", SearchOption.AllDirectories)
                .Select(static f => Path.GetRelativePath(s_releases, Path.GetDirectoryName(f)!)),
        ];

    [Theory]
    [MemberData(nameof(Clusters))]
    public void The_record_of_a_deployment_is_read_whole(string cluster)
    {
        JsonObject stored = JsonNode.Parse(Read(cluster, "record.json"))!.AsObject();

        DesiredState read = DesiredState.FromRecord(stored);

        Assert.True(JsonNode.DeepEquals(Said(stored), Said(read.Recorded())), $"{Said(stored)}\n{Said(read.Recorded())}");
    }

    [Theory]
    [MemberData(nameof(Clusters))]
    public void The_rules_between_two_deployments_apply_to_its_cluster(string cluster)
    {
        ClusterTopology today = Wanted(cluster);
        ClusterTopology wanted = today with { Postgres = today.Postgres with { Version = 18 } };
        DeploymentRecord record = new(1, DesiredState.FromRecord(JsonNode.Parse(Read(cluster, "record.json"))!.AsObject()), true, false);
        SwarmConfig topology = new()
        {
            Spec = new()
            {
                Name = Assert.Single(record.State.ConfigNames, n => n.StartsWith($"{today.Name}_topology_", StringComparison.Ordinal)),
                Data = Encoding.UTF8.GetBytes(Read(cluster, "topology.json")),
            },
        };
        List<string> unseen = [];

        IReadOnlyList<ClusterTopology> deployed = DeployedTopologies.Read(wanted, [topology], [record], unseen);

        Assert.Empty(unseen);
        Assert.Contains(TopologyChanges.Check(Assert.Single(deployed), wanted), static f => f.Rule.Id == "HAPG3202");
        Assert.Equal(today.Name, DeployedTopologies.Of(record.State, wanted, [topology]).Name);
    }

    [Fact]
    public void The_commands_and_options_of_release_0_4_still_exist()
    {
        RootCommand root = CommandLine.Build(Example.Topology);

        IEnumerable<string> existing = root
            .Subcommands.SelectMany(c => Names(c).Concat(Names(root)).Select(o => $"{c.Name} {o}").Append(c.Name))
            .Concat(Names(root));

        Assert.Empty(File.ReadLines(Path.Combine(s_releases, "commands.txt")).Except(existing));

        static IEnumerable<string> Names(Command command) => command.Options.SelectMany(static o => o.Aliases.Append(o.Name));
    }

    [Fact]
    public void Changes_that_nothing_compares_are_refused()
    {
        ClusterState basis = PlanExample.Snapshot(PlanExample.All);
        ServiceSpec[] edited = PlanExample.All;
        PlanExample.Edit(edited[0], "image");

        Plan unread = PlanExample.Make(PlanExample.Desired(edited), basis with { UnseenTopologies = ["the config t: no topology"] });

        Blocker blocker = Assert.Single(unread.Blockers);
        Assert.Equal(Blocker.Unchecked, blocker.Flag);
        Assert.Contains("the config t: no topology", blocker.Text, StringComparison.Ordinal);
        Assert.Empty(PlanExample.Make(PlanExample.Desired(edited), basis).Blockers);
        Assert.Empty(PlanExample.Make(PlanExample.Desired(PlanExample.All), basis with { UnseenTopologies = ["t"] }).Blockers);
    }

    private static ClusterTopology Wanted(string cluster)
    {
        string file = File.Exists(Path.Combine(s_releases, cluster, "updated.hapg.json")) ? "updated.hapg.json" : "cluster.hapg.json";
        return ManifestCompiler.Compile(new ManifestFile(file, Read(cluster, file))).Topology!;
    }

    private static string Read(string cluster, string file) => File.ReadAllText(Path.Combine(s_releases, cluster, file));

    /// <summary>Without what says nothing: the engine's models of each release leave other fields empty.</summary>
    private static JsonNode? Said(JsonNode? node) =>
        node switch
        {
            JsonObject all => new JsonObject(
                all.Select(static p => KeyValuePair.Create(p.Key, Said(p.Value))).Where(static p => p.Value is not null)
            )
                is { Count: > 0 } some
                ? some
                : null,
            JsonArray all => all.Select(Said).Where(static i => i is not null).ToArray() is { Length: > 0 } some
                ? new JsonArray(some)
                : null,
            JsonValue value when value.ToJsonString() is "false" or "0" or "\"\"" => null,
            _ => node?.DeepClone(),
        };
}
