using System.Globalization;
using HAPostgres.Runtime.Status.Logs;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class LogSpoolTests
{
    [Fact]
    public void Lines_of_hundreds_of_tasks_are_merged_with_a_file_or_two_open()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the test reads /proc");
        const int Tasks = 300;
        const int Lines = 5;
        // Each second line does not fit into memory with the one before.
        string padding = new('x', 20_000);
        using LogSpool spool = new();
        for (int task = 0; task < Tasks; task++)
        for (int line = 0; line < Lines; line++)
            spool.Add($"task {task}", new LogLine(Time((line * Tasks) + task), "haproxy", null, $"{task} {line} {padding}"));

        // Other tests may read logs at the same time.
        int open = Directory
            .EnumerateFiles("/proc/self/fd")
            .Count(static f => new FileInfo(f).LinkTarget?.Contains("hapg-logs-", StringComparison.Ordinal) == true);
        Assert.InRange(open, 1, 20);
        Assert.Equal(
            Enumerable.Range(0, Tasks * Lines).Select(static i => $"{Time(i)} {i % Tasks} {i / Tasks}"),
            spool.InOrder().Select(l => $"{l.Time} {l.Text[..^(padding.Length + 1)]}")
        );
    }

    private static string Time(int second) =>
        DateTime.UnixEpoch.AddSeconds(second).ToString("yyyy-MM-ddTHH:mm:ss.fffffff00Z", CultureInfo.InvariantCulture);
}
