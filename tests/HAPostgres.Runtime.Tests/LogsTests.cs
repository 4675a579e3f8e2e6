using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Status.Logs;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class LogsTests
{
    private const string Minute = "2026-12-24T10:00:";

    /// <summary>As an engine writes it, but for the last character.</summary>
    private const string Writer =
        "com.docker.swarm.node.id=kz5m1s2v8n0q4r7t9w3x6y1a2,com.docker.swarm.service.id=kz5m1s2v8n0q4r7t9w3x6y1a2,com.docker.swarm.task.id=";

    /// <summary>Lines as the images write them, and their levels.</summary>
    public static TheoryData<string, string?> Lines { get; } =
        new()
        {
            { "2026-12-24 10:00:00.123 UTC [71] LOG:  database system is ready to accept connections", "info" },
            { "2026-12-24 10:00:00.123 UTC [71] shop@shop FATAL:  password authentication failed for user \"shop\"", "error" },
            { "2026-12-24 10:00:00.123 UTC [71] shop@shop LOG:  statement: SELECT 'ERROR:  none'", "info" },
            { "2026-12-24 10:00:00.123 UTC [1] WARNING C-0x55d: shop/shop@10.0.0.1:4711 pooler error: no such user: x", "warning" },
            { "2026-12-24 10:00:00.123 UTC [1] LOG C-0x55d: shop/shop@10.0.0.1:4711 closing because: client close request", "info" },
            { "2026-12-24 10:00:00,123 INFO: no action. I am (patroni-a), the leader with the lock", "info" },
            { "2026-12-24 10:00:00,123 CRITICAL: system ID mismatch", "error" },
            { "2026-12-24 10:00:00.123 P00   WARN: unable to check pg2", "warning" },
            { "P01  ERROR: [056]: unable to find primary cluster", "error" },
            { """{"level":"warn","ts":"2026-12-24T10:00:00.123Z","msg":"apply request took too long"}""", "warning" },
            { """{"level":"fatal","ts":"2026-12-24T10:00:00.123Z","msg":"discovery failed"}""", "error" },
            { "time=2026-12-24T10:00:00.123Z level=ERROR source=collector.go:141 msg=\"error\"", "error" },
            { "entrypoint: /run/secrets/ca.crt is missing", null },
        };

    [Theory]
    [MemberData(nameof(Lines))]
    public void Each_program_has_its_own_words_for_levels(string text, string? level) =>
        Assert.Equal(level, new LogLevels("patroni-a").Of(text));

    /// <summary>Of the proxy, likewise.</summary>
    public static TheoryData<string, string> ProxyLines { get; } =
        new()
        {
            { "10.0.0.1:4711 primary-clients -> patroni-a 10.0.1.5:4712, 12 ms, 90 bytes, --", "info" },
            { "[ALERT]    (1) : config : 'bind :5000' : cannot bind socket", "error" },
            { "Server replicas/patroni-a is DOWN, reason: Layer7 wrong status, code: 503", "warning" },
            { "backend primary has no server available!", "error" },
        };

    [Theory]
    [MemberData(nameof(ProxyLines))]
    public void A_line_of_the_proxy_without_a_level_is_information(string text, string level)
    {
        LogLevels levels = new("haproxy");
        levels.Of("[WARNING]  (1) : before");
        Assert.Equal(level, levels.Of(text));
    }

    [Fact]
    public void Lines_of_all_tasks_come_in_the_order_of_time_and_with_the_level_that_was_asked_for() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            // A manager hands on the lines of several tasks as they come.
            cluster.Swarm.Log(
                "orders_pgbouncer",
                $"""
                {Minute}05Z {Writer}2 2026-12-24 10:00:05.000 UTC [1] ERROR the last
                {Minute}01Z {Writer}1 2026-12-24 10:00:01.000 UTC [1] WARNING S-0x1: the first
                {Minute}02Z {Writer}1 2026-12-24 10:00:02.000 UTC [1] LOG C-0x1: closing

                """
            );
            cluster.Swarm.Log(
                "orders_patroni-a",
                $"""
                {Minute}03Z {Writer}3 2026-12-24 10:00:03,000 ERROR: the second
                {Minute}03Z {Writer}3 Traceback (most recent call last):
                {Minute}03Z {Writer}3{' '}
                {Minute}04Z {Writer}3 2026-12-24 10:00:04,000 INFO: no action

                """
            );
            async Task<string[]> Logs(params string[] arguments) =>
                [
                    .. (await cluster.RunAsync(LogsCommand.Definition, arguments))
                        .Json.EnumerateArray()
                        .Select(static l => $"{l.GetProperty("time").GetString()![17..19]} {l.GetProperty("level")}"),
                ];

            Assert.Equal(["01 warning", "02 info", "03 error", "03 error", "03 error", "04 info", "05 error"], await Logs());
            Assert.Equal(["01 warning", "03 error", "03 error", "03 error", "05 error"], await Logs("--level", "warning"));
            Assert.Equal(["05 error"], await Logs("pgbouncer", "--level", "error"));
            Assert.Empty(await Logs("etcd-a"));
        });
}
