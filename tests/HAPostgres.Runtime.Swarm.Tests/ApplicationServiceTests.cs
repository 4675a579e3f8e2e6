using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres.Cluster;

public sealed class ApplicationServiceTests
{
    private const string Image = "127.0.0.1:1/hapostgres/test-shop:1";

    private const string Outdated = "which a rotation has replaced";

    private const string Manifest = """
        {
          "name": "orders",
          "hosts": ["node1"],
          "postgres": { "roles": ["shop"], "databases": ["shop"] },
          "patroni": { "resources": { "limits": { "cpus": 2, "memory": "1GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } },
          "pgbouncer": { "poolMode": "transaction", "published": false, "maxClientConnections": 500 },
          "haproxy": { "published": false, "maxConnections": 500 }
        }
        """;

    private const string Build = $"""
        dotnet publish --use-current-runtime --self-contained --output bin/image
        eval "$("$ROOT/build/engine.sh" up)"
        docker build --quiet --network host --file Dockerfile --tag {Image} bin/image
        """;

    /// <summary>Waits until three healthy containers have the current secrets, and places an order in each replica.</summary>
    private const string LogIn = """
        cd "$HAPOSTGRES_SECRETS"
        wanted=$(sed -n 's/^ROLE_SHOP_PASSWORD=//p' .env | tr -d '\n' | cat - tls/ca.crt | md5sum)
        running() { docker ps -qf name=shop_ "$@"; }
        mounted() { running -f health=healthy | xargs -I ID docker exec ID sh -c 'cd /run/secrets; cat role_* ca.crt | md5sum'; }
        # A stopping container can still be listed when docker exec no longer works in it.
        until [[ $(mounted | grep -cF "$wanted") == 3 && $(running | wc -l) == 3 ]]; do
          ((SECONDS < 180)) || { docker stack ps --no-trunc shop; docker ps -aqf name=shop_ | xargs -n 1 docker logs --tail 20; exit 1; }
          sleep 1
        done
        docker ps -qf name=shop_web | xargs -I ID docker exec ID curl -fsS --json '{ "item": "tea" }' http://127.0.0.1:8080/orders
        """;

    [LongFact]
    public async Task The_template_and_pgbench_log_in_after_each_rotation_and_the_same_deployment_command()
    {
        ClusterTests.SkipUnlessWanted();
        await using ApplicationSwarm shop = new(await ManifestSwarm.Boot(1), Manifest);
        await shop.Up(Build);
        await shop.Swarm.Lab.Load(Image);
        string deploy = $"""
            export IMAGE={Image} BENCH_IMAGE={shop.Swarm.Topology.Patroni.Image}
            hapg secrets stack | docker stack deploy -c my-shop/stack.yml -c "$ROOT/tests/lab/application/bench.yml" -c - shop
            {LogIn}
            """;
        await shop.Bash(deploy);

        foreach (string rotation in (string[])["secrets rotate shop", "certs rotate-ca", "certs rotate-ca"])
        {
            await shop.Bash($"hapg {rotation} --yes");
            Assert.Contains(Outdated, (await shop.Run("hapg doctor")).Output, StringComparison.Ordinal);
            await shop.Bash(deploy);
            Assert.DoesNotContain(Outdated, (await shop.Run("hapg doctor")).Output, StringComparison.Ordinal);
        }

        MatchCollection updates = Regex.Matches(await shop.Bash("hapg secrets rotate shop --yes"), "docker service update .*");
        Assert.Equal(2, updates.Count);
        await shop.Bash(string.Concat(updates.Select(static update => $"{update} --detach\n")) + LogIn);
    }
}
