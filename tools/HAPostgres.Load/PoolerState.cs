using System.Globalization;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>What the kernel says about a PgBouncer, the first process of its container.</summary>
/// <param name="Memory">KiB that it has in memory.</param>
/// <param name="Processor">Time of processors that it has used.</param>
/// <param name="Connections">Its open descriptors: clients, servers, and a handful of others.</param>
internal sealed record PoolerState(long Memory, TimeSpan Processor, int Connections)
{
    public static async Task<PoolerState> ReadAsync(Lab lab, string host, string container)
    {
        // The fields of stat are counted behind the name, which is in parentheses: 12 and 13 are user's and system's time.
        const string Script = """
            awk '/^VmRSS:/ { print $2 }' /proc/1/status
            sed 's/.*) //' /proc/1/stat | awk -v ticks="$(getconf CLK_TCK)" '{ print ($12 + $13) / ticks }'
            ls /proc/1/fd | wc -l
            """;
        string[] lines = (await lab.Docker(host, "exec", container, "bash", "-c", Script)).Succeeded().Output.Trim().Split('\n');
        return new PoolerState(
            long.Parse(lines[0], CultureInfo.InvariantCulture),
            TimeSpan.FromSeconds(double.Parse(lines[1], CultureInfo.InvariantCulture)),
            int.Parse(lines[2], CultureInfo.InvariantCulture)
        );
    }
}
