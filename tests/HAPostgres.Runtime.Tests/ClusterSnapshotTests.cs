using System.Text.Json;
using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public sealed class ClusterSnapshotTests
{
    [Fact]
    public void A_clone_equals_a_replayed_deployment_and_takes_the_same_course()
    {
        Assert.Equal(Trace(InMemoryRun.ReplayUpAsync), Trace(InMemoryRun.UpAsync));

        static List<string> Trace(Func<TimeProvider, string, string[], Task<InMemoryCluster>> up)
        {
            List<string> trace = [];
            VirtualTime.Run(async clock =>
            {
                using InMemoryCluster cluster = await up(clock, InMemoryRun.Manifest, ["a", "b", "c"]);
                trace.AddRange(State(cluster));
                cluster.Swarm.AfterChange = (call, name) => trace.Add($"{clock.GetUtcNow():O} {call} {name}");
                await cluster.DeployAsync(InMemoryRun.RestartsTasks);
                trace.AddRange(State(cluster));
            });
            // Job names, subnets, digests of secrets and the identifiers of runs are random.
            return trace.ConvertAll(static line => Regex.Replace(line, @"[0-9a-f]{8,}|\d+\.\d+\.0/24", "*"));
        }
    }

    [Fact]
    public void Changes_to_a_clone_affect_neither_other_clones_nor_later_clones() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster changed = await CommandRun.UpAsync(clock),
                other = await CommandRun.UpAsync(clock);
            string[] before = WithSecrets(other);

            await changed.RotateUntilAsync([], CancellationToken.None);
            await changed.DeployAsync(InMemoryRun.Restarts);
            changed.Swarm.Services[0].Spec!.Labels!["edited"] = "in place";
            changed.Swarm.SetState("a", "down");

            using InMemoryCluster later = await CommandRun.UpAsync(clock);
            Assert.NotEqual(before, WithSecrets(changed));
            Assert.Equal(before, WithSecrets(other));
            Assert.Equal(before, WithSecrets(later));

            static string[] WithSecrets(InMemoryCluster cluster) =>
                [.. State(cluster), .. cluster.Roles.Passwords.Values, .. Files(cluster).Select(File.ReadAllText)];
        });

    private static string[] State(InMemoryCluster cluster) =>
        [
            .. cluster.Picture().Split('\n'),
            .. cluster.Catalog.RolesAndDatabases,
            .. cluster.Roles.Passwords.Keys,
            .. Files(cluster)
                .Select(file => $"{Path.GetRelativePath(cluster.Secrets.FullName, file)} {Secrets.PrivateFile.Exposure(file)}"),
            .. cluster.Swarm.Services.Select(Json),
            .. cluster.Swarm.ListTasks(new()).Select(Json),
            .. cluster.Swarm.Nodes.Select(Json),
            .. cluster.Swarm.Objects.ListNetworks(null).Select(Json),
            .. cluster.Etcd!.Members.Select(Json),
            cluster.Patroni.Settings(CommandRun.Members, null).Output,
        ];

    private static IEnumerable<string> Files(InMemoryCluster cluster) =>
        Directory.GetFiles(cluster.Secrets.FullName, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal);

    private static string Json(object value) => JsonSerializer.Serialize(value);
}
