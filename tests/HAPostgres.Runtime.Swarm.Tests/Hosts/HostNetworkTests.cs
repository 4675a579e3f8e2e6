using Xunit;

namespace HAPostgres.Cluster.Hosts;

public sealed class HostNetworkTests
{
    private const string Psql = "dotnet $program psql --artifacts $artifacts --user app --database app -- -Atc";
    private const string NoMembers = "test -z \"$(docker service ls --quiet)\"";
    private const string Restart = "tests/lab/lab.sh kill-engine node2; tests/lab/lab.sh start-engine node2";

    [LongFact]
    public async Task A_new_cluster_avoids_the_subnets_of_its_hosts_and_an_overlapping_one_is_repaired()
    {
        await using OperatorShell shell = new();
        shell.Lab.Environment["HAPG_LAB_POOLS"] = $"192.0.2.0/24,{shell.Lab.Environment["HAPG_LAB_SUBNET"]}.0/24,198.18.64.0/18";
        shell.Manifest.Remove("monitoring");
        await shell.Boot();
        await shell.Bash("on node3 ip route add 198.18.96.0/19 dev eth0 table 52; on node2 ip route add 198.18.72.0/21 dev eth0");

        await shell.Bash($"hapg up --yes; {Psql} 'CREATE TABLE notes AS SELECT 4711'");
        await shell.Bash(
            "docker network inspect --format '{{range .IPAM.Config}}{{.Subnet}}{{end}}' $(docker network ls --quiet --filter name=orders)",
            @"^(198\.18\.(6[4-9]|7[01]|8\d|9[0-5])\.0/24\n){3}$"
        );

        // An earlier release would have created this network.
        const string Overlap = "orders-network: .*contains the address .* of node1, so the published ports do not respond";
        const string Advice = "run 'remove', 'docker network rm orders-network' and 'up'";
        const string Removal = "hapg remove --yes; docker network rm orders-network";
        await shell.Bash(
            $"{Removal}; await 'docker network create --driver overlay --attachable --subnet $HAPG_LAB_SUBNET.0/24 orders-network'"
        );
        await shell.Bash($"fails hapg up --yes; {NoMembers}", Overlap, Advice);
        await shell.Bash("fails hapg deploy --yes --timeout 40s");
        await shell.Bash("fails hapg doctor", Overlap, Advice);
        await shell.Bash("fails hapg up --yes", Overlap, Advice);
        await shell.Bash($"{Removal}; hapg up --yes; {Psql} 'TABLE notes'", "4711");
    }

    [LongTheory]
    [InlineData("trixie")]
    [InlineData("forky")]
    public async Task Firewalls_and_a_small_MTU_either_work_or_are_named(string suite)
    {
        await using OperatorShell shell = new();
        shell.Lab.Environment["HAPG_LAB_SUITE"] = suite;
        await shell.Boot();
        const string Flushed = "node2: .*Docker's firewall rules were flushed",
            Public = @"node3: .*publishes 6432/tcp, 5000/tcp, 5001/tcp, 7000/tcp on a public address \(192\.88\.99\.1\)",
            Vxlan = "INPUT --protocol udp --dport 4789 --jump DROP";

        await shell.Bash($"on node2 nft --file /etc/nftables.conf; fails hapg up --yes; {NoMembers}", Flushed);
        await shell.Bash($"{Restart}; await '! docker node ls | grep -E \"Down|Unknown|Unreachable\"'");

        await shell.Bash(
            $"on node3 iptables --insert {Vxlan}; fails hapg up --yes; {NoMembers}",
            "between node1 and node3, between node2 and node3, so 4789/udp"
        );
        await shell.Bash($"on node3 iptables --delete {Vxlan}; on node3 iptables --insert {Vxlan} --match length --length 1401:");
        // A virtual link would otherwise deliver many segments as one large packet.
        await shell.Bash("for host in $hosts; do on $host ip link set eth0 gso_max_segs 1; done");

        // This address belongs to a retired anycast range, and exists only in the host's namespace.
        await shell.Bash("on node3 ip address add 192.88.99.1/32 dev lo; hapg up --yes --timeout 3min", "an MTU of 1400", Public);
        await shell.Bash("hapg plan; hapg doctor; test -z \"$(docker network ls --quiet --filter name=hapostgres-test)\"", Public);

        await RestrictSources(shell);
        Assert.DoesNotMatch("public address|reachable from this machine", await shell.Bash("hapg verify; hapg doctor"));

        await shell.Bash("on node2 nft --file /etc/nftables.conf; fails hapg doctor", Flushed);
        await shell.Bash("hapg up --yes", Flushed);
        await shell.Bash($"{Restart}; await 'hapg doctor'");

        await shell.Bash(
            $"for host in $hosts; do on $host iptables --insert {Vxlan}; done; fails hapg up --yes",
            "so 4789/udp is probably blocked"
        );
    }

    private static async Task RestrictSources(OperatorShell shell)
    {
        string hosts = string.Join(',', shell.Topology.Hosts.Select(h => shell.Lab.AddressOf(h.Name)));
        shell.Variables["procedure"] = FirewallProcedure.Steps(2, hosts, shell.Lab.ThisMachine);
        shell.Variables["scan"] = FirewallProcedure.Scan;
        const string Scan = "on node3 bash -euc \"$scan\"";
        await shell.Bash(Scan, $"{FirewallProcedure.Stranger} reaches 2377 5000 5001 6432 7000 7946[.]");

        await shell.Bash($"for host in $hosts; do on $host bash -euc \"$procedure\"; done; {Scan}", FirewallProcedure.Restricted);

        await shell.Bash($"for host in $hosts; do on $host ufw --force enable; done; {Scan}", FirewallProcedure.Restricted);
        await shell.Bash(
            """
            prometheus=$(on node3 docker ps --quiet --filter name=orders_prometheus)
            for host in $hosts; do on node3 docker exec $prometheus timeout 20 bash -c ": </dev/tcp/$host/7000"; done
            """
        );
    }
}
