using HAPostgres.Cluster;
using HAPostgres.Faults.Results;
using HAPostgres.Faults.Running;
using HAPostgres.Faults.Timelines;
using Xunit;

namespace HAPostgres.Faults;

public class TimelineTests
{
    private static readonly RunningProcess[] s_before =
    [
        new(1, 0, "init"),
        new(2, 0, "kthreadd"),
        new(3, 2, "kworker/0:1"),
        new(10, 1, "dotnet"),
        new(20, 1, "dockerd"),
        new(21, 20, "containerd-shim"),
        new(30, 21, "bash", "entrypoint"),
        new(31, 30, "patroni"),
        new(32, 30, "python3", "watch-postmaster"),
        new(33, 30, "postgres"),
    ];

    [Theory]
    [InlineData(3, "", "Elsewhere Kernel threads")]
    [InlineData(10, "pgbench", "Elsewhere Clients and benchmark")]
    [InlineData(20, "iptables", "Programs Docker Engine")]
    [InlineData(21, "runc", "Programs Docker Engine")]
    [InlineData(21, "runc runc:[2:INIT] healthcheck bash curl", "Helpers healthcheck")]
    [InlineData(21, "runc runc:[2:INIT] entrypoint bash haproxy", "Programs HAProxy")]
    [InlineData(30, "env python3", "Helpers entrypoint")]
    [InlineData(32, "", "Helpers watch-postmaster")]
    [InlineData(31, "pg_controldata", "Programs Patroni")]
    [InlineData(31, "replay-isready bash pg_isready", "Helpers replay-isready")]
    [InlineData(31, "python3 postgres", "Programs PostgreSQL")]
    [InlineData(33, "sh pgbackrest-push bash", "Helpers pgbackrest-push")]
    [InlineData(33, "sh pgbackrest-push bash pgbackrest", "Programs pgBackRest")]
    public void A_short_process_is_attributed_by_its_ancestors_and_programs(int parent, string programs, string account)
    {
        string[] lines =
        [
            $" {parent}/{parent}   1.000000: PERF_RECORD_FORK(99:99):({parent}:{parent})",
            .. programs
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(static name => $" 99/99   1.100000: PERF_RECORD_COMM{(name.Contains(':') ? "" : " exec")}: {name}:99/99"),
            " 99/99   1.200000: ",
            $" 99/99   1.300000: PERF_RECORD_EXIT(99:99):({parent}:{parent})",
        ];

        Assert.Equal([$"{account} 1"], Count(lines, []));
    }

    [Fact]
    public void Only_busy_samples_in_the_interval_count_and_a_surviving_script_has_its_name()
    {
        string[] lines =
        [
            " 30/30   0.100000: PERF_RECORD_FORK(99:99):(30:30)",
            " 99/99   0.200000: PERF_RECORD_COMM exec: python3:99/99",
            " 99/99   0.999000: ",
            "  0/0    1.001000: ",
            " 99/99   1.002000: ",
            " 99/100  1.003000: ",
            " 99/99   2.001000: ",
        ];

        Assert.Equal(["Helpers rejoin.py 2"], Count(lines, [new(99, 30, "python3", "rejoin.py")]));
    }

    [Theory]
    [InlineData("bash /usr/local/bin/pgbackrest-serve", "pgbackrest-serve")]
    [InlineData("python3 -m hapg_agent.election watch", "hapg_agent.election")]
    [InlineData("bash -c /usr/bin/true", null)]
    [InlineData("sleep 5", null)]
    public void An_interpreter_is_named_by_its_script(string command, string? script) =>
        Assert.Equal(script, RunningProcess.ScriptOf(command.Split(' ')[0], command.Split(' ')));

    [Fact]
    public void A_milestone_is_its_first_line_and_only_the_clients_proxy_counts()
    {
        DateTimeOffset start = DateTimeOffset.UnixEpoch;
        LogLine[] lines =
        [
            new(start.AddSeconds(0.1), "node1", "etcd1", LogLine.ContainerStarted),
            new(start.AddSeconds(0.2), "node1", "patroni-node1", "INFO: Leader key released"),
            new(start.AddSeconds(0.3), "node1", "patroni-node1", "INFO: Leader key released"),
            new(start.AddSeconds(0.4), "node2", "haproxy", "Server primary/patroni-node2 is UP, reason: Layer7 check passed"),
            new(start.AddSeconds(0.5), "node1", "haproxy", "Server primary/patroni-node2 is UP, reason: Layer7 check passed"),
        ];

        Assert.Equal([0.2, 0.5, 0.9], Milestones.Find(lines, "node1", start, start.AddSeconds(0.9)).Values);
    }

    [Fact]
    public void The_tables_have_a_column_for_each_stack()
    {
        string tables = TimelineTables.Of([
            Sample.Result(Run(1, 10), Run(2, 20), Run(6, 60), Sample.Run()),
            Sample.Result(Run(4, 270)) with
            {
                Release = "ff90a361",
            },
        ]);

        Assert.Contains("| Milestone (s) | HAPostgres | Earlier release |", tables, StringComparison.Ordinal);
        Assert.Contains("| A write is acknowledged | 2.00 | 4.00 |", tables, StringComparison.Ordinal);
        Assert.Contains("| **All helpers** | 30 | 270 |", tables, StringComparison.Ordinal);
        Assert.Contains("| Helpers' share on the hosts | 10.0% | 50.0% |", tables, StringComparison.Ordinal);
        Assert.DoesNotContain("The lock is released", tables, StringComparison.Ordinal);

        static RunResult Run(double seconds, int helper) =>
            Sample.Run() with
            {
                Timeline = new(
                    new Dictionary<string, double> { [Milestones.FirstWrite] = seconds },
                    new Dictionary<string, int> { ["Patroni"] = 270 },
                    new Dictionary<string, int> { ["entrypoint"] = helper },
                    new Dictionary<string, int> { ["Kernel threads"] = 500 }
                ),
            };
    }

    [Fact]
    public void The_published_timelines_are_up_to_date() =>
        Assert.Equal(
            ReliabilityPage.Timelines(ResultsFile.Read(File.ReadAllText(ResultsFile.JsonPath))),
            File.ReadAllText(ResultsFile.TimelinesPath)
        );

    [Theory]
    [InlineData("patroni/bootstrap.yml")]
    [InlineData("haproxy/haproxy.cfg")]
    [InlineData("pgbouncer/pgbouncer.ini")]
    public void The_baseline_has_the_settings_of_the_product(string file)
    {
        using ArtifactsVariant product = ExampleSwarm.Variant(),
            baseline = ExampleSwarm.Variant(HandWritten.Settings);

        Assert.Equal(File.ReadAllText(Path.Combine(product.Path, file)), File.ReadAllText(Path.Combine(baseline.Path, file)));
        Assert.NotEqual(product.Topology.PgBouncer.Image, baseline.Topology.PgBouncer.Image);
    }

    private static IEnumerable<string> Count(string[] lines, RunningProcess[] after) =>
        new CpuSamples(s_before, after).Count(lines, 1, 2).Select(static c => $"{c.Key.Group} {c.Key.Name} {c.Value}");
}
