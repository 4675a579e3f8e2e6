using System.Diagnostics;
using System.Text.RegularExpressions;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Ten thousand clients with TLS on one pooler, 200 of them at work, while the leader's host is lost.</summary>
internal static class Crowd
{
    private const int AtRest = 9800;
    private const int AtWork = 200;
    private const int All = AtRest + AtWork;

    private static readonly TimeSpan s_minute = TimeSpan.FromMinutes(1);

    public static async Task RunAsync(PgBench bench, Lab lab, string leader)
    {
        string container = await bench.ServerAsync("pgbouncer");
        Task<PoolerState> Look() => PoolerState.ReadAsync(lab, bench.Host, container);

        PoolerState empty = await Look();
        var clock = Stopwatch.StartNew();
        // pgbench counts the time to connect as part of its duration.
        Task<ShellResult> rest = bench.RunAsync(
            "pgbouncer",
            6432,
            $"-c {AtRest} -j 8 -T 600 -f SCRIPT",
            script: "SELECT 1;\n\\sleep 30 s\n"
        );
        Task<ShellResult> work = bench.RunAsync(
            "pgbouncer",
            6432,
            $"-c {AtWork} -j 2 -T 600 -f SCRIPT",
            script: "SELECT 1;\n\\sleep 100 ms\n"
        );
        PoolerState full = empty;
        while (full.Connections < empty.Connections + All)
        {
            if (rest.IsCompleted || work.IsCompleted)
                throw new InvalidOperationException($"pgbench ended: {(await (rest.IsCompleted ? rest : work)).Output}");
            await Task.Delay(500);
            full = await Look();
        }
        Say($"{All} clients logged in within {clock.Elapsed.TotalSeconds:0} s");
        Say($"CPU time of PgBouncer for it: {(full.Processor - empty.Processor).TotalSeconds:0} s");
        Say($"memory of PgBouncer: {(double)(full.Memory - empty.Memory) / All:0} KiB a client");
        await Task.Delay(s_minute);
        Say($"PgBouncer's share of a CPU: {((await Look()).Processor - full.Processor) / s_minute:0.00}");

        await lab.Cut(leader);
        foreach ((string what, Task<ShellResult> run) in new[] { ("rest", rest), ("work", work) })
        {
            string output = (await run).Output;
            string done = Regex.Match(output, @"actually processed: (\d+)").Groups[1].Value;
            Say($"clients at {what}: {Regex.Count(output, @"client \d+ .*aborted")} lost their connection; {done} transactions");
        }

        ShellResult again = await bench.RunAsync("pgbouncer", 6432, $"-c {All} -j 8 -t 1 -f SCRIPT", script: "SELECT 1;\n");
        Say($"concurrent reconnection: {Regex.Match(again.Succeeded().Output, "initial connection time.*").Value}");
    }

    private static void Say(FormattableString text) => Console.WriteLine($"- {FormattableString.Invariant(text)}");
}
