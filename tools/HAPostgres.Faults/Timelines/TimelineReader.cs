using System.Globalization;
using HAPostgres.Cluster;
using HAPostgres.Faults.Running;

namespace HAPostgres.Faults.Timelines;

/// <summary>Builds the timeline of a run, and saves the merged logs of its interval.</summary>
internal static class TimelineReader
{
    /// <param name="name">Names the file of the logs in TestResults/timelines.</param>
    /// <param name="clientHost">The first host in the measured client's list.</param>
    /// <param name="gap">The interval, on the clock of <see cref="Ledger.Now"/>.</param>
    public static async Task<Timeline> ReadAsync(string name, Scene scene, string clientHost, CpuRecording recording, (TimeSpan From, TimeSpan To) gap)
    {
        DateTimeOffset origin = DateTimeOffset.UtcNow - Ledger.Now,
            from = origin + gap.From,
            to = origin + gap.To;
        Task<LogLine[]> logs = LogLine.ReadAsync(scene.Lab, scene.Hosts, from, to);
        Dictionary<CpuAccount, int> cpu = await recording.StopAsync(gap.From, gap.To);
        LogLine[] lines = await logs;

        DirectoryInfo folder = Directory.CreateDirectory(Path.Combine(Repository.Root, "TestResults", "timelines"));
        await File.WriteAllLinesAsync(
            Path.Combine(folder.FullName, string.Create(CultureInfo.InvariantCulture, $"{from:HHmmss}-{name}.log")),
            lines.Select(l =>
                string.Create(CultureInfo.InvariantCulture, $"{(l.At - from).TotalSeconds:0.000} {l.Host} {l.Service} {l.Text}")
            )
        );
        return new(Milestones.Find(lines, clientHost, from, to), Of(CpuGroup.Programs), Of(CpuGroup.Helpers), Of(CpuGroup.Elsewhere));

        Dictionary<string, int> Of(CpuGroup group) =>
            cpu.Where(c => c.Key.Group == group)
                .OrderByDescending(static c => c.Value)
                .ToDictionary(static c => c.Key.Name, static c => c.Value);
    }
}
