using System.Globalization;
using HAPostgres.Cluster;

namespace HAPostgres.Faults.Results;

/// <summary>What was measured, and on which machine.</summary>
/// <param name="Commit">Ends with "-dirty" if the code had uncommitted changes.</param>
internal sealed record Conditions(string Commit, int Cores, int MemoryGigabytes, string Kernel)
{
    public static async Task<Conditions> ReadAsync()
    {
        string total = (await File.ReadAllLinesAsync("/proc/meminfo"))[0].Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
        string[] kernel = (await File.ReadAllTextAsync("/proc/sys/kernel/osrelease")).Split('.');
        return new(
            await Repository.TestedCommit(),
            Environment.ProcessorCount,
            (int)Math.Round(double.Parse(total, CultureInfo.InvariantCulture) / 1024 / 1024),
            $"{kernel[0]}.{kernel[1]}"
        );
    }

    /// <summary>Whether both commits contain the same product. Uncommitted changes are unknown, so they count as a difference.</summary>
    public async Task<bool> HasProductOfAsync(Conditions other)
    {
        string[] arguments = ["-C", Repository.Root, "diff", "--quiet", Commit, other.Commit, "--", "src", "images", "templates"];
        return (await Shell.Run("git", arguments, TimeSpan.FromMinutes(1))).ExitCode == 0;
    }
}
