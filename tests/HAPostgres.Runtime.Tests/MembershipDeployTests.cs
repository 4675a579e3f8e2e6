using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Membership;
using HAPostgres.Runtime.Rollout;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Members that come and go by <c>deploy</c>, on a swarm in memory.</summary>
public class MembershipDeployTests
{
    private static readonly string[] s_hosts = ["a", "b", "c", "d", "e"];

    private static readonly DeployOptions s_remove = new() { RemoveMembers = true };

    [LongFact]
    public void Proxies_learn_of_members_before_they_join() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, s_hosts);
            await cluster.SetupAsync(InMemoryRun.Five);
            using ServiceWatch watch = new(cluster);
            List<string> changes = cluster.Record();
            await cluster.DeployAsync(InMemoryRun.Five);
            Assert.InRange(changes.IndexOf("update orders_haproxy"), 0, changes.IndexOf("create orders_patroni-d") - 1);
            Assert.Equal(5, cluster.Etcd!.Members.Count(static m => m.Votes));
            Assert.Equal(5, cluster.Patroni.Running.Count());
            watch.AssertServed(leastMembers: 3);
        });

    [Fact]
    public void A_leader_that_leaves_hands_over_once_to_one_that_stays_and_proxies_forget_it_last() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Five, s_hosts);
            cluster.Patroni.Promote("patroni-e");
            using ServiceWatch watch = new(cluster);
            List<string> changes = cluster.Record();
            await cluster.DeployAsync(InMemoryRun.Manifest, s_remove);
            Assert.Equal(["patroni-a", "patroni-b", "patroni-c"], cluster.Patroni.Running);
            Assert.Equal(3, cluster.Patroni.Timeline);
            Assert.Equal(["etcd-a", "etcd-b", "etcd-c"], cluster.Etcd!.Members.Select(static m => m.Name).Order(StringComparer.Ordinal));
            int gone = changes.IndexOf("remove orders_patroni-e");
            Assert.True(gone > changes.IndexOf("remove orders_patroni-d"), string.Join('\n', changes));
            Assert.True(changes.LastIndexOf("update orders_haproxy") > gone, string.Join('\n', changes));
            Assert.DoesNotContain(cluster.Swarm.Names, static n => n.EndsWith("-d", StringComparison.Ordinal));
            watch.AssertServed(leastMembers: 3);
        });

    /// <summary>Otherwise etcd would go on counting on members whose services are gone.</summary>
    [Fact]
    public void Members_leave_etcds_list_before_their_services_go_also_where_the_plan_could_not_read_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Five, s_hosts);
            Func<JobRequest, JobAnswer> answer = cluster.Swarm.RunJob;
            bool begun = false;
            cluster.Swarm.AfterChange = (_, name) => begun |= name.Contains("_record_", StringComparison.Ordinal);
            cluster.Swarm.RunJob = job => job.Purpose == "members" && !begun ? JobAnswer.Failure("timed out") : answer(job);
            await cluster.DeployAsync(InMemoryRun.Manifest, s_remove);
            Assert.True(begun);
            Assert.Equal(["etcd-a", "etcd-b", "etcd-c"], cluster.Etcd!.Members.Select(static m => m.Name).Order(StringComparer.Ordinal));
        });

    [LongFact]
    public void A_leader_that_is_replaced_by_a_new_member_hands_over_before_the_proxies_forget_it() =>
        VirtualTime.Run(static async clock =>
        {
            const string Replaced = """{ "name": "orders", "hosts": ["a", "b", "d"] }""";
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c", "d");
            cluster.Patroni.Promote("patroni-c");
            await cluster.SetupAsync(Replaced);
            string? leader = null;
            cluster.Swarm.BeforeChange = (call, name) =>
            {
                if ($"{call} {name}" == "update orders_haproxy")
                    leader ??= cluster.Patroni.Leader;
            };
            using ServiceWatch watch = new(cluster);
            await cluster.DeployAsync(Replaced, s_remove);
            Assert.Contains(leader, (string[])["patroni-a", "patroni-b"]);
            Assert.Equal(["patroni-a", "patroni-b", "patroni-d"], cluster.Patroni.Running);
            Assert.Equal(["etcd-a", "etcd-b", "etcd-d"], cluster.Etcd!.Members.Select(static m => m.Name).Order(StringComparer.Ordinal));
            watch.AssertServed(leastMembers: 2);
        });

    /// <summary>
    /// etcd's members keep its leadership off the host of PostgreSQL's leader, and may give it back to a member that is to join anew.
    /// </summary>
    [LongFact]
    public void Etcds_leadership_that_comes_back_to_a_new_member_holds_up_no_deployment() =>
        VirtualTime.Run(static async clock =>
        {
            const string Replaced = """{ "name": "orders", "hosts": ["b", "c", "d"] }""";
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c", "d");
            cluster.Patroni.Promote("patroni-b");
            await cluster.SetupAsync(Replaced);
            await cluster.DeployAsync(Replaced, s_remove);
            Assert.Equal(["etcd-b", "etcd-c", "etcd-d"], cluster.Etcd!.Members.Select(static m => m.Name).Order(StringComparer.Ordinal));
            Assert.DoesNotContain(cluster.Etcd.Members, static m => m.StoredAsLearner);
        });

    [Fact]
    public void Without_remove_members_no_member_leaves_and_nothing_is_changed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Five, s_hosts);
            string[] before = [.. cluster.Swarm.Names];
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.Manifest));
            Assert.Contains("--remove-members", refused.Message, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Swarm.Names);
            Assert.Equal(5, cluster.Etcd!.Members.Count);
        });

    /// <summary>A cluster that exists, there and back.</summary>
    [LongFact]
    public void Members_of_etcd_know_each_others_hosts_for_as_long_as_these_publish_a_port() =>
        VirtualTime.Run(static async clock =>
        {
            const string Published = """
                { "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "synchronousMode": "on" }, "etcd": { "hostPort": 2390 } }
                """;
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            Assert.All(cluster.Etcd!.Members, static m => Assert.Single(m.PeerUrls));

            await cluster.DeployAsync(Published);
            Assert.Equal(
                [
                    "https://etcd-a_host.orders.internal:2390",
                    "https://etcd-b_host.orders.internal:2390",
                    "https://etcd-c_host.orders.internal:2390",
                ],
                cluster.Etcd.Members.Select(static m => m.PeerUrls[1]).Order(StringComparer.Ordinal)
            );
            ServiceSpec service = cluster.Swarm.Inspect("orders_etcd-a").Spec!;
            Assert.Equal(3, service.TaskTemplate!.ContainerSpec!.Hosts!.Count);
            Assert.Equal(2390u, service.EndpointSpec!.Ports![0].PublishedPort);

            List<string> changes = cluster.Record();
            await cluster.DeployAsync(Published);
            Assert.DoesNotContain(changes, static c => c.StartsWith("update orders_etcd", StringComparison.Ordinal));

            await cluster.DeployAsync(InMemoryRun.Manifest);
            Assert.All(cluster.Etcd.Members, static m => Assert.Single(m.PeerUrls));
            Assert.Null(cluster.Swarm.Inspect("orders_etcd-a").Spec!.TaskTemplate!.ContainerSpec!.Hosts);
        });

    [Fact]
    public void A_new_cluster_knows_its_hosts_after_its_first_deployment() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(
                clock,
                """{ "name": "orders", "hosts": ["a", "b", "c"], "etcd": { "hostPort": 2380 } }""",
                "a",
                "b",
                "c"
            );
            Assert.All(cluster.Etcd!.Members, static m => Assert.Equal(2, m.PeerUrls.Length));
        });

    [Fact]
    public void A_lost_host_is_replaced_by_another_node() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c", "d");
            cluster.Swarm.SetState("c", "down");
            cluster.Settle();
            Assert.Equal(["patroni-a", "patroni-b"], cluster.Patroni.Running);
            await cluster.SetupAsync(InMemoryRun.Manifest, ("c", "d"));
            await cluster.DeployAsync(InMemoryRun.Manifest);
            Assert.Equal(["patroni-a", "patroni-b", "patroni-c"], cluster.Patroni.Running);
            Assert.Equal("patroni-a", cluster.Patroni.Leader);
            Assert.Equal(3, cluster.Etcd!.Members.Count(static m => m.Votes));
        });

    /// <summary>PostgreSQL may take minutes to stop.</summary>
    [Fact]
    public void Data_of_a_member_that_leaves_is_deleted_after_its_container_has_ended() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Five, s_hosts);
            cluster.Swarm.StopTime = TimeSpan.FromSeconds(40);
            Func<JobRequest, JobAnswer> answer = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job =>
            {
                if (job.Request is DataRemover.Request request)
                    Assert.All(request.Directories, d => Assert.False(cluster.Swarm.HasContainer($"orders_{d.Member}"), $"{d} is in use"));
                return answer(job);
            };
            string[] names = ["patroni-d", "patroni-e", "etcd-d", "etcd-e"];
            await cluster.DeployAsync(InMemoryRun.Manifest, s_remove with { Data = new DataDeletion(true, names) });
            Assert.Equal(["patroni-d", "patroni-e"], cluster.Hosts.Deleted.Select(static d => d.Member).Order());
        });

    [Fact]
    public void Data_of_a_member_that_leaves_is_deleted_only_where_its_name_is_typed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Five, s_hosts);
            string[] before = [.. cluster.Swarm.Names];
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() =>
                cluster.DeployAsync(
                    InMemoryRun.Manifest,
                    s_remove with
                    {
                        Data = new DataDeletion(true, ["patroni-d", "etcd-d", "etcd-e"]),
                    }
                )
            );
            Assert.Equal(ExitCode.NotConfirmed, refused.ExitCode);
            Assert.Contains("The data of patroni-e", refused.Message, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Swarm.Names);
            Assert.Empty(cluster.Hosts.Deleted);
        });

    /// <summary>etcd 3.5.16 does not write a promotion down, and 3.6 reads its members from the database.</summary>
    [Fact]
    public void Etcd_gets_no_other_image_while_a_member_would_lose_its_vote_by_it() =>
        VirtualTime.Run(static async clock =>
        {
            const string Other = """
                { "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "synchronousMode": "on" }, "etcd": { "image": "registry/etcd:ours" } }
                """;
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            cluster.Etcd!.Change("etcd-b", static m => m with { StoredAsLearner = true });
            // While somebody else's learner is there, the deployment itself does not put it right.
            EtcdAdministration.MemberChange learner = new("add-learner", null, "https://etcd-x.orders.internal:2380");
            cluster.Etcd.Administer(new EtcdAdministration.ChangeMembers(["etcd-a"], learner, 0));
            List<string> changes = cluster.Record();
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(Other));
            Assert.Contains("etcd-b as a learner", refused.Message, StringComparison.Ordinal);
            Assert.DoesNotContain(changes, static c => c.StartsWith("update orders_etcd", StringComparison.Ordinal));

            cluster.Etcd.Change("etcd-b", static m => m with { StoredAsLearner = false });
            await cluster.DeployAsync(Other);
            Assert.Contains("update orders_etcd-b", changes);
        });
}
