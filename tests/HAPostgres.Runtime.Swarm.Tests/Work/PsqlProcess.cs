using System.Diagnostics;

namespace HAPostgres.Cluster.Work;

/// <summary>A psql that runs SQL and then stays connected. Disposing kills it, so it sends no cancel request.</summary>
internal sealed class PsqlProcess : IDisposable
{
    private readonly Process _process;

    /// <param name="network">The network namespace in which psql runs, as a file.</param>
    public PsqlProcess(Target target, string sql, string network = "/proc/self/ns/net")
    {
        ProcessStartInfo start = new(
            "nsenter",
            [$"--net={network}", "psql", "--no-psqlrc", "--quiet", "--tuples-only", "--no-align", ConnectionStrings.Libpq(target)]
        )
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["PGPASSWORD"] = target.Password },
        };
        _process = Process.Start(start)!;
        _process.StandardInput.WriteLine(sql);
    }

    /// <summary>Waits for the next row. If the caller reads no more rows, psql stops reading from its connection.</summary>
    public async Task<string> ReadRow() =>
        await _process.StandardOutput.ReadLineAsync().WaitAsync(Comparison.Bound)
        ?? throw new InvalidOperationException($"psql exited: {await _process.StandardError.ReadToEndAsync()}");

    /// <summary>Reads all further rows in the background.</summary>
    public void DiscardRows() => _ = _process.StandardOutput.BaseStream.CopyToAsync(Stream.Null);

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
