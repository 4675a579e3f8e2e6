namespace HAPostgres.Qualification.Scenarios;

/// <summary>Deploys five images in turn. All are loaded in advance, and another service needs the first one.</summary>
internal sealed class OldImagesDeleted : Scenario
{
    private const string Images = "127.0.0.1:1/hapostgres/haproxy";

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string original = cluster.Topology.HAProxy.Image;
        await cluster.Bash(
            $$"""
            copy=$(docker create {{original}})
            # The engine lists creation times in whole seconds.
            for n in 1 2 3 4 5; do docker commit --change "ENV NUMBER=$n" $copy {{Images}}:v$n; sleep 1; done
            docker rm $copy
            for host in node2 node3; do docker save {{Images}}:v{1..5} | docker --host ${DOCKER_HOST/node1/$host} load; done
            docker service create --detach --no-resolve-image --name other --replicas 0 {{Images}}:v1
            """
        );
        foreach (int number in Enumerable.Range(1, 5))
        {
            await cluster.Edit(m => m["haproxy"]!["image"] = $"{Images}:v{number}");
            await cluster.Hapg("deploy", "--yes");
        }
        await AssertTags(cluster, "v1 v3 v4 v5");

        await cluster.Bash("docker service rm other; hapg deploy --rollback --yes; hapg stop --confirm orders; hapg start");
        await AssertTags(cluster, "v4 v5");

        await cluster.Lab.Load(original);
        await cluster.Edit(static m => m["haproxy"]!.AsObject().Remove("image"));
        await cluster.Hapg("deploy", "--yes");
    }

    private static async Task AssertTags(LiveCluster cluster, string expected)
    {
        foreach (string host in LiveCluster.Hosts)
            Assert.Equal(
                expected,
                (await cluster.Bash($"on {host} docker images | awk '/haproxy/ {{ print $2 }}' | sort --unique | xargs")).Trim()
            );
    }
}
