using System.Diagnostics;
using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Settings of a host's operating system that affect the cluster.</summary>
public sealed class HostEnvironmentTests
{
    [LongFact]
    public void A_probe_that_SELinux_blocks_names_the_Docker_setting() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            cluster.Hosts.Findings = static _ => JobAnswer.Failure("Permission denied", "confined");

            DeployException failure = await Assert.ThrowsAsync<DeployException>(() => cluster.SetupAsync(InMemoryRun.Manifest));

            Assert.Contains("selinux-enabled", failure.Remedy, StringComparison.Ordinal);
        });

    [Fact]
    public void The_proxy_of_a_standby_finds_the_primary_in_the_hosts_file()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the script runs only on Linux");
        const string Standby = """ "standbyOf": { "cluster": "shop", "hosts": ["db1", "192.0.2.9", "db2"], "slot": "dr" }, """;
        using InMemoryCluster cluster = new(TimeProvider.System, "a", "b", "c");
        using CommandContext context = cluster.Open("{" + Standby + InMemoryRun.Manifest.TrimStart()[1..]);
        ServiceSpec service = DesiredState.Of(context.Topology).Services.Single(static s => s.Name == "orders_haproxy");
        ContainerSpec proxy = service.TaskTemplate!.ContainerSpec!;
        Mount hosts = Assert.Single(proxy.Mounts!, static m => m is { Source: "/etc/hosts", ReadOnly: true });
        string script = proxy
            .Args![^1]
            .Replace(hosts.Target!, "<(echo \"$HOSTS\")", StringComparison.Ordinal)
            .Replace("/usr/local/bin/entrypoint", "printenv UPSTREAM_0 UPSTREAM_1 UPSTREAM_2", StringComparison.Ordinal);
        ProcessStartInfo start = new("bash", ["-c", script]) { RedirectStandardOutput = true };
        start.Environment["HOSTS"] = "127.0.1.1 db1\n::1 db1\n192.0.2.3 db10 # db2\n192.0.2.1\tdb1.example DB1\n192.0.2.2 db1";

        using Process bash = Process.Start(start)!;

        Assert.Equal("192.0.2.1\ndb2\n", bash.StandardOutput.ReadToEnd());
    }
}
