using System.Diagnostics;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Measures commands on an idle cluster, including process startup.</summary>
internal sealed class Commands(ExampleSwarm swarm, ArtifactsVariant variant)
{
    /// <param name="program">A ReadyToRun build of hapg.dll.</param>
    /// <param name="benchmarks">These share one lab.</param>
    public static async Task RunAsync(string program, string[] benchmarks)
    {
        ExampleSwarm swarm = new();
        await swarm.Lab.Up(3, swarm.Images);
        if (benchmarks.Contains("images"))
            await ImageCopies.RunAsync(swarm);
        using ArtifactsVariant current = Variant(17),
            next = Variant(18);
        Commands commands = new(swarm, current);
        Console.WriteLine("| Command | Median | Range | Swarm jobs | Exit codes |\n|---|---|---|---|---|");
        await commands.MeasureAsync("up", 1, async () => (await swarm.Run(current, "up", "--yes")).Succeeded());
        await commands.WaitForVerificationAsync();
        if (benchmarks.Contains("reads"))
            await commands.ReadsAsync();
        if (benchmarks.Contains("rotation"))
            await commands.RotationAsync();
        if (benchmarks.Contains("upgrade"))
            await UpgradePause.RunAsync(swarm, next);

        ArtifactsVariant Variant(int version)
        {
            ArtifactsVariant variant = ExampleSwarm.Variant(
                ("\"poolMode\": \"session\"", "\"poolMode\": \"transaction\""),
                ("\"version\": 17", $"\"version\": {version}")
            );
            variant.OtherProgram = line => line is ["check"] ? [program, .. line] : [program, .. line, "--artifacts", variant.Path];
            return variant;
        }
    }

    private async Task ReadsAsync()
    {
        string member = await swarm.Lab.Container("node1", $"{variant.Topology.Name}_patroni-node1");

        await MeasureAsync("patronictl list", 3, () => swarm.Lab.Docker("node1", "exec", member, "entrypoint", "patronictl", "list"));
        foreach (string command in (string[])["check", "status", "plan", "verify", "doctor"])
            await MeasureAsync(command, 3, () => swarm.Run(variant, command));
    }

    private async Task RotationAsync()
    {
        ShellResult? rotation = null;

        await MeasureAsync("secrets rotate", 1, async () => rotation = await swarm.Run(variant, "secrets", "rotate", "--yes", "--verbose"));
        Console.WriteLine($"\n```text\n{rotation!.Output}```");
    }

    /// <summary>A new cluster is busy until its first backup is verified.</summary>
    private Task WaitForVerificationAsync() =>
        LabCluster.Until(
            async () => (await swarm.Run(variant, "backups")).Output.Contains("verified at", StringComparison.Ordinal),
            "the first backup was not verified"
        );

    private async Task MeasureAsync(string name, int runs, Func<Task<ShellResult>> run)
    {
        List<(double Seconds, int ExitCode)> results = [];
        int jobs = await JobCount.DuringAsync(swarm.Lab, async () =>
        {
            while (results.Count < runs)
            {
                long start = Stopwatch.GetTimestamp();
                int exitCode = (await run()).ExitCode;
                results.Add((Stopwatch.GetElapsedTime(start).TotalSeconds, exitCode));
            }
        });
        double[] seconds = [.. results.Select(static r => r.Seconds).Order()];
        string figures = FormattableString.Invariant(
            $"{seconds[runs / 2]:0.00} s | {seconds[0]:0.00} to {seconds[^1]:0.00} s | {(double)jobs / runs}"
        );
        Console.WriteLine($"| `{name}` | {figures} | {string.Join(", ", results.Select(static r => r.ExitCode).Distinct())} |");
    }
}
