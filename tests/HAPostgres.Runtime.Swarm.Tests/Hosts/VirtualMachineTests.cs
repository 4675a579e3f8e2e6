using System.Text.Json.Nodes;

namespace HAPostgres.Cluster.Hosts;

/// <summary>A real system, which emulation makes about twenty times slower. It is too slow to run a cluster.</summary>
public sealed class VirtualMachineTests
{
    private const string OverSsh = "--host ssh://deploy@server --timeout 30min";

    [LongFact]
    public async Task A_Debian_server_with_a_firewall_is_set_up_over_SSH()
    {
        await using OperatorShell shell = new();
        shell.Variables["procedure"] = FirewallProcedure.Steps(3, "10.0.1.15", "10.0.1.2");
        await shell.Lab.Up(1, new ExampleSwarm().Images);
        await shell.Bash($"tests/lab/vm.sh $work create {TestPorts.Reserve()} /var/lib/hapostgres/lab-$HAPG_LAB/node1/docker");
        await shell.Bash("tests/lab/lab.sh down; tests/lab/vm.sh $work start");
        await shell.Bash("install -d -m 700 $HAPOSTGRES_SECRETS{,/tls}; cp $work/key $HAPOSTGRES_SECRETS/tls/backup-sftp_ssh.key");
        ForOneSlowHost(shell.Manifest, (await shell.Bash("ssh-keygen -l -f $work/known_hosts")).Split(' ')[1]);
        await shell.Render();
        await shell.Bash(
            """
            ssh root@server 'systemctl is-system-running --wait && ufw allow ssh && ufw --force enable && systemctl enable nftables'
            ssh root@server bash -eu <<<"$procedure"
            ssh deploy@server 'docker swarm init --dispatcher-heartbeat 30s >/dev/null && docker info'
            """,
            "Cgroup Driver: systemd",
            "Cgroup Version: 2",
            "apparmor"
        );

        await shell.Bash($"hapg setup --yes {OverSsh}", "an MTU of 1460");
    }

    private static void ForOneSlowHost(JsonObject manifest, string hostKey)
    {
        manifest.Remove("monitoring");
        manifest["hosts"] = new JsonArray("server");
        // A single host requires a remote repository, so the server's own SSH server provides one.
        manifest["backup"]!["repositories"] = JsonNode.Parse(
            $$"""[{ "sftp": { "host": "10.0.1.15", "user": "deploy", "path": "/home/deploy/backups", "fingerprint": "{{hostKey}}" } }]"""
        );
        (string Section, string Name, string Value)[] timings =
        [
            ("patroni", "ttl", "120s"),
            ("patroni", "loopWait", "15s"),
            ("patroni", "retryTimeout", "35s"),
            ("etcd", "heartbeatInterval", "500ms"),
            ("etcd", "electionTimeout", "5s"),
            ("haproxy", "connectTimeout", "20s"),
            ("haproxy", "checkTimeout", "20s"),
            ("haproxy", "checkInterval", "10s"),
            ("pgbouncer", "serverConnectTimeout", "30s"),
        ];
        foreach ((string section, string name, string value) in timings)
            manifest[section]![name] = value;
    }
}
