using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Npgsql;

namespace HAPostgres.Client.Specification;

/// <summary>Runs all suites once for each mode that a test asks for. Each run has its own process and database.</summary>
public sealed class Runs : IDisposable
{
    private const string Program = "HAPostgres.Client.Specification";

    private readonly Servers _servers = new();
    private readonly ConcurrentDictionary<Mode, Lazy<Task<Result[]>>> _runs = [];

    internal Task<Result[]> OfAsync(Mode mode) => _runs.GetOrAdd(mode, m => new(() => RunAsync(m))).Value;

    /// <summary>The results of one suite, ordered by test, with UseNpgsql and in another mode.</summary>
    internal async Task<(Result[] Plain, Result[] Client)> OfSuiteAsync(string suite, Mode mode)
    {
        Result[][] runs = await Task.WhenAll(OfAsync(Mode.UseNpgsql), OfAsync(mode));
        return (Select(runs[0]), Select(runs[1]));

        Result[] Select(Result[] run) => [.. run.Where(r => r.Suite == suite).OrderBy(static r => r.Test, StringComparer.Ordinal)];
    }

    private async Task<Result[]> RunAsync(Mode mode)
    {
        _servers.LeadingServer.Sql($"CREATE DATABASE \"{mode}\" OWNER shop");
        NpgsqlConnectionStringBuilder target = new(_servers.Options().ConnectionString) { Database = $"{mode}" };
        string program = Path.Combine(AppContext.BaseDirectory.Replace($"{Program}.Tests", Program), $"{Program}.dll");
        using Process process = Process.Start(
            new ProcessStartInfo("dotnet", [program, $"{mode}", target.ConnectionString])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        using CancellationTokenSource hung = new(TimeSpan.FromMinutes(15));
        using CancellationTokenRegistration kill = hung.Token.Register(process.Kill);
        string[] output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        string[] lines = output[0].Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.True(
            process.ExitCode == 0,
            $"The run with {mode} exited with code {process.ExitCode}: {output[1]}\nIts last result was {lines.LastOrDefault()}"
        );
        return [.. lines.Select(static line => JsonSerializer.Deserialize<Result>(line)!)];
    }

    public void Dispose() => _servers.Dispose();
}
