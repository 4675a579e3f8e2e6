using System.Diagnostics;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Measures the read-only commands on an idle cluster, including process startup.</summary>
internal static class Reads
{
    private const int Runs = 5;

    private static readonly string[] s_commands = ["status", "plan", "verify", "doctor"];

    public static async Task RunAsync(ExampleSwarm swarm, ArtifactsVariant variant)
    {
        Console.WriteLine("| Command | Median | Range | Exit codes |\n|---|---|---|---|");
        foreach (string command in s_commands)
        {
            List<double> seconds = [];
            SortedSet<int> exitCodes = [];
            for (int run = 0; run < Runs; run++)
            {
                long start = Stopwatch.GetTimestamp();
                exitCodes.Add((await swarm.Run(variant, command)).ExitCode);
                seconds.Add(Stopwatch.GetElapsedTime(start).TotalSeconds);
            }
            seconds.Sort();
            string times = FormattableString.Invariant($"{seconds[Runs / 2]:0.0} s | {seconds[0]:0.0} to {seconds[^1]:0.0} s");
            Console.WriteLine($"| `{command}` | {times} | {string.Join(", ", exitCodes)} |");
        }
    }
}
