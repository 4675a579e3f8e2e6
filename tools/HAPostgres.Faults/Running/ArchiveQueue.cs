using System.Globalization;
using HAPostgres.Cluster;

namespace HAPostgres.Faults.Running;

/// <summary>What the members have not archived: a queue that never becomes empty again fills the disk.</summary>
internal static class ArchiveQueue
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(2);

    /// <summary>After three failures in a row, the archiver sleeps for a minute unless it receives a signal.</summary>
    private static readonly string s_wakeArchiver = $"pid={Scene.Process("^postgres: .*archiver")}; [[ -z $pid ]] || kill -HUP $pid";

    private const string Count = "find /var/lib/postgresql/data/pg_wal/archive_status -name '*.ready' | wc -l";

    /// <summary>Waits until each member's was empty once.</summary>
    /// <returns>Which were not, and how many files they have.</returns>
    public static async Task<IReadOnlyList<string>> StuckAsync(Scene scene, ClusterTopology topology, CancellationToken cancel)
    {
        DateTime end = DateTime.UtcNow + s_bound;
        List<string> stuck = [];
        foreach (string host in topology.Patroni.Members.Select(static m => m.Host))
        {
            while (await FilesAsync(scene, host) is > 0 and var files)
            {
                if (DateTime.UtcNow > end)
                {
                    stuck.Add(
                        $"the member on {host} has not archived {files} WAL files, {s_bound.TotalSeconds:0} s after the last write: "
                            + await ReasonAsync(scene, host)
                    );
                    break;
                }
                await scene.DockerOn(host, "exec", await scene.PatroniNow(host), "bash", "-c", s_wakeArchiver);
                await Task.Delay(500, cancel);
            }
        }
        return stuck;
    }

    /// <summary>What pgBackRest and PostgreSQL's archiver said last.</summary>
    private static async Task<string> ReasonAsync(Scene scene, string host)
    {
        string log = (await scene.Lab.Docker(host, "logs", "--since", "5m", await scene.PatroniNow(host))).Succeeded().Output;
        string[] lines = log.Split('\n');
        string[] said =
        [
            .. lines.Where(static l => l.Contains("Error]") || l.Contains("ERROR: [")).TakeLast(2),
            .. lines.Where(static l => l.Contains("archive command")).TakeLast(1),
        ];
        return said is [] ? "no error was logged" : string.Join("; ", said.Select(static l => l.Trim()));
    }

    /// <summary>How many WAL files a member has still to archive.</summary>
    public static async Task<int> FilesAsync(Scene scene, string host)
    {
        ShellResult count = await scene.Lab.Docker(host, "exec", await scene.PatroniNow(host), "sh", "-c", Count);
        return int.Parse(count.Succeeded().Output, CultureInfo.InvariantCulture);
    }
}
