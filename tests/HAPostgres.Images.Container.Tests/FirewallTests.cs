namespace HAPostgres.Images.Tests;

/// <summary>The firewall rules of the manual, in a network namespace of their own.</summary>
public class FirewallTests
{
    /// <summary>
    /// Ports of two addresses are translated as Docker translates those that it publishes, one of a third is not. Says which of them the
    /// rule takes a packet of.
    /// </summary>
    private const string Script = """
        set -eu
        ip link set lo up
        iptables -N DOCKER-USER
        iptables -I INPUT -j DOCKER-USER
        for address in 127.0.0.5 127.0.0.6; do
          iptables -t nat -A OUTPUT -p tcp -d $address --dport 6432 -j DNAT --to-destination 127.0.0.1:7000
        done
        eval "$1"
        for address in 127.0.0.5 127.0.0.6 127.0.0.7; do
          iptables -Z DOCKER-USER
          timeout 1 bash -c "exec 3<>/dev/tcp/$address/6432" 2>/dev/null || true
          iptables -nvxL DOCKER-USER 1 | awk -v address=$address '$1 > 0 { print address }'
        done
        """;

    [Fact]
    public async Task A_port_is_closed_at_all_addresses_of_a_host_but_one()
    {
        Assert.SkipUnless(Environment.UserName == "root", "A network namespace needs root.");
        string rule = File.ReadLines(Path.Combine(Example.Root, "docs", "networking.md"))
            .Single(static l => l.Contains("--ctorigdst 192.0.2.10", StringComparison.Ordinal));

        (int code, string output) = await Tool.Run(
            "unshare",
            ["--net", "bash", "-c", Script, "bash", rule.Replace("192.0.2.10", "127.0.0.5", StringComparison.Ordinal)]
        );

        Assert.Equal((0, "127.0.0.6"), (code, output.Trim()));
    }
}
