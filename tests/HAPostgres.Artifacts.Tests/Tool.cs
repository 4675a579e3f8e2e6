using System.Diagnostics;

namespace HAPostgres.Artifacts.Tests;

/// <summary>Runs programs of the machine.</summary>
internal static class Tool
{
    /// <summary>A bound against hanging, not a measurement.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(LongTests.Wanted ? 20 : 8);

    /// <returns>Exit code, and standard output and error in one text; -1 where the program does not exist.</returns>
    public static async Task<(int Code, string Output)> Run(
        string program,
        IEnumerable<string> arguments,
        string? input = null,
        IReadOnlyDictionary<string, string>? environment = null,
        TimeSpan? timeout = null
    )
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), $"the test runs {program} with the tools of Linux");
        ProcessStartInfo start = new(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Example.Root,
        };
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>())
            start.Environment[name] = value;
        try
        {
            using Process process = Process.Start(start)!;
            using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
            limit.CancelAfter(timeout ?? s_limit);
            Task<string> output = process.StandardOutput.ReadToEndAsync(limit.Token);
            Task<string> error = process.StandardError.ReadToEndAsync(limit.Token);
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
            await process.WaitForExitAsync(limit.Token);
            return (process.ExitCode, await output + await error);
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return (-1, $"{program} is not installed");
        }
    }
}
