using System.Text.Json.Nodes;
using Xunit;

namespace HAPostgres.Cluster.Hosts;

/// <summary>A real system, which emulation makes about twenty times slower. The machine must be otherwise idle.</summary>
public sealed class VirtualMachineTests
{
    private const string OverSsh = "--host ssh://deploy@server --timeout 30min";

    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(15);

    [LongFact]
    public async Task A_Debian_server_keeps_every_acknowledged_row_through_a_reboot_and_a_power_loss()
    {
        await using OperatorShell shell = new();
        int port = TestPorts.Reserve();
        shell.Variables["procedure"] = FirewallProcedure.Steps(3, "10.0.1.15", "10.0.1.2");
        shell.Variables["scan"] = FirewallProcedure.Scan;
        await shell.Lab.Up(1, new ExampleSwarm().Images);
        await shell.Bash($"tests/lab/vm.sh $work create {TestPorts.Reserve()} {port} /var/lib/hapostgres/lab-$HAPG_LAB/node1/docker");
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

        await shell.Bash($"hapg up --yes {OverSsh}", "an MTU of 1460");
        await shell.Bash($"hapg doctor {OverSsh}");
        await shell.Bash($"hapg backup {OverSsh}");
        Assert.DoesNotContain("apparmor=\"DENIED\"", await shell.Bash("ssh root@server dmesg | grep apparmor="), StringComparison.Ordinal);

        string pool = $"Host=127.0.0.1:{port};Username=app;Password={LabCluster.Variable("ROLE_APP_PASSWORD")};Timeout=60;Pooling=false";
        await using MeasuringWriter writer = await MeasuringWriter.Start(pool);
        await writer.WaitForRows(100, s_bound);
        await shell.Bash(
            """
            boot() { ssh -o ConnectTimeout=10 root@server cat /proc/sys/kernel/random/boot_id; }
            before=$(boot)
            ssh root@server systemd-run --on-active=1 systemctl reboot
            await 'after=$(boot) && [[ $after != "$before" ]]'
            """
        );
        await writer.WaitForRows(100, s_bound);
        await shell.Bash("tests/lab/vm.sh $work kill; tests/lab/vm.sh $work start");
        await writer.WaitForRows(100, s_bound);
        await writer.Stop();

        TestContext.Current.TestOutputHelper!.WriteLine($"{writer.AcknowledgedIds.Count} rows were acknowledged");
        Assert.Empty(await writer.LostRows(pool));
        await shell.Bash("ssh root@server bash -eu <<<\"ufw status; $scan\"", "Status: active", FirewallProcedure.Restricted);
        await shell.Bash($"hapg verify {OverSsh}");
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
