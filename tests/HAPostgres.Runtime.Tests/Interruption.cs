using System.Reflection;
using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Agent;

namespace HAPostgres.Runtime.Tests;

/// <summary>Ends a command right after one of its changes.</summary>
/// <param name="Step">How many changes are made before that one.</param>
/// <param name="Killed">Whether nothing reaches the swarm after it; otherwise Ctrl-C is pressed then.</param>
/// <param name="Prefix">Only changes to objects with this name prefix count as steps.</param>
internal sealed record Interruption(int Step, bool Killed, string Prefix = "")
{
    private static readonly string[] s_readingJobs =
    [
        "image",
        "poolers",
        .. from type in typeof(AgentJobAttribute).Assembly.GetTypes()
        from job in type.GetCustomAttributes<AgentJobAttribute>()
        group job by job.Purpose into jobs
        where jobs.All(static j => j.Reads)
        select jobs.Key,
    ];

    /// <summary>The lock, a job that only reads, and the removal of a finished job or of a journal record.</summary>
    private static readonly Regex s_bookkeeping = new(
        $@"-lock$|^create [^ _]+-({string.Join('|', s_readingJobs)})-\w+$|^remove [^ _]+$|^remove config \S+_journal_"
    );

    /// <summary>Selects the recorded changes that alter the cluster or an operation's progress.</summary>
    /// <remarks><see cref="OperationContractTests"/> kills each operation between the end of a step and its journal record.</remarks>
    public static int[] Points(IEnumerable<string> changes) =>
        [.. changes.Index().Where(static c => !s_bookkeeping.IsMatch(c.Item)).Select(static c => c.Index)];

    /// <summary>Selects every point for a kill, and every fifth for Ctrl-C to limit the duration.</summary>
    public static IEnumerable<int> Select(int[] points, bool killed) => points.Where((_, index) => killed || index % 5 == 2);

    /// <returns>False if the command succeeded, because the interruption came too late.</returns>
    public async Task<bool> RunAsync(InMemoryCluster cluster, Func<CancellationToken, Task> command)
    {
        (Action<string, string> before, Action<string, string> after) = (cluster.Swarm.BeforeChange, cluster.Swarm.AfterChange);
        using CancellationTokenSource ctrlC = new();
        int done = 0;
        cluster.Swarm.BeforeChange = (call, name) =>
        {
            if (Killed && done > Step)
                throw new HttpRequestException("Connection refused");
            before(call, name);
        };
        cluster.Swarm.AfterChange = (call, name) =>
        {
            after(call, name);
            if (name.StartsWith(Prefix, StringComparison.Ordinal) && done++ == Step && !Killed)
                ctrlC.Cancel();
        };
        try
        {
            await command(ctrlC.Token);
            return false;
        }
        catch (Exception e) when (e is OperationCanceledException or HttpRequestException or DeployException)
        {
            return true;
        }
        finally
        {
            (cluster.Swarm.BeforeChange, cluster.Swarm.AfterChange) = (before, after);
        }
    }
}
