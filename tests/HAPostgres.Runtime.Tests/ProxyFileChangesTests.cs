using System.Text;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Planning;
using Xunit;
using static HAPostgres.Runtime.Tests.PlanExample;

namespace HAPostgres.Runtime.Tests;

public class ProxyFileChangesTests
{
    [Theory]
    [InlineData(
        "/etc/haproxy/haproxy.cfg",
        "defaults\n  timeout client 1h\nbackend a\n  balance leastconn\nbackend b\n  balance leastconn\n",
        "defaults\n  # Why.\n  timeout client 24d\nbackend a\n  balance leastconn\nbackend b\n",
        "- defaults: timeout client 1h|- backend b: balance leastconn|+ defaults: timeout client 24d"
    )]
    [InlineData("/etc/pgbouncer/pgbouncer.ini", "[pgbouncer]\ntcp_user_timeout = 30000\n", "[pgbouncer]\n", "- tcp_user_timeout = 30000")]
    [InlineData("/etc/pgbouncer/pgbouncer.ini", "; One comment.\n[pgbouncer]\n", "; Another comment.\n[pgbouncer]\n", "")]
    public void A_plan_shows_the_changed_settings_of_a_file(string file, string deployed, string wanted, string shown)
    {
        DesiredState desired = Desired(Mounting(file, "orders_new")) with
        {
            Configs = new Dictionary<string, byte[]> { ["orders_new"] = Encoding.UTF8.GetBytes(wanted) },
        };
        ClusterState state = Snapshot(Mounting(file, "orders_old")) with
        {
            MountedConfigs = new Dictionary<string, byte[]> { ["orders_old"] = Encoding.UTF8.GetBytes(deployed) },
        };

        IEnumerable<string> lines = Make(desired, state)
            .Changes.SelectMany(static c => PlanText.Describe(c).Split('\n', StringSplitOptions.TrimEntries).Skip(1));

        Assert.Equal(shown, string.Join('|', lines));
    }

    private static ServiceSpec[] Mounting(string file, string config)
    {
        ServiceSpec[] services = All;
        services.Single(static s => s.Name == "orders_haproxy").TaskTemplate!.ContainerSpec!.Configs =
        [
            new()
            {
                ConfigName = config,
                File = new() { Name = file },
            },
        ];
        return services;
    }
}
