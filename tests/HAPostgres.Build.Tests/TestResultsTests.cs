using System.Diagnostics;
using Xunit;

namespace HAPostgres.Build;

/// <summary>The counts and the list of failures with which build/test.sh ends.</summary>
public sealed class TestResultsTests
{
    [Theory]
    [InlineData("a.dll (net11.0|x64) passed (1s)", 0, 0, "7 0 2", "^$")]
    [InlineData("failed A.Test (3ms)\n  Values differ\nskipped B.Test", 1, 2, "7 1 2", "^failed A.Test .*\n  Values differ\n$")]
    [InlineData(
        "a.dll (net11.0|x64) failed (16s)\nExit code: 1\n  Error output: [FATAL ERROR] Foreground threads were left running",
        0,
        1,
        "7 1 2",
        "(?s)^a.dll.*Foreground threads.*exited with code 1"
    )]
    [InlineData("a.dll (net11.0|x64) Zero tests ran (22s)\nExit code: 134\n  A.Test failed to finish", 0, 134, "7 1 2", "A.Test failed")]
    public void Every_failed_run_is_counted_and_explained(string output, int failed, int exitCode, string counts, string report)
    {
        using ThrowAwayFolder folder = new();
        folder.Write("log", $"{output}\n\nTest run summary:\n  failed: {failed}\n  succeeded: 7\n  skipped: 2\n");
        folder.Write("report", "");
        string script = Path.Combine(Repository.Root, "build", "test-results.awk");

        string printed = folder.Execute("awk", "-v", $"code={exitCode}", "-v", "report=report", "-f", script, "log").Output;

        Assert.Equal(counts, printed.Trim());
        Assert.Matches(report, folder.Read("report"));
    }

    [Fact]
    public void Skipped_tests_are_replaced_by_their_reasons()
    {
        using ThrowAwayFolder folder = new();
        const string Failure = "failed C.Test (3ms)\n  Values differ\n";
        using Process filter = Process.Start(
            new ProcessStartInfo("bash", [Path.Combine(Repository.Root, "build", "test-output.sh"), folder.PathOf("reasons")])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;

        filter.StandardInput.Write($"skipped A.Test\n  is slow\n  from a.dll\nskipped B.Test\n  needs root\n  from a.dll\n{Failure}");
        filter.StandardInput.Close();

        Assert.Equal(Failure, filter.StandardOutput.ReadToEnd());
        filter.WaitForExit();
        Assert.Equal("is slow\nneeds root\n", folder.Read("reasons"));
    }
}
