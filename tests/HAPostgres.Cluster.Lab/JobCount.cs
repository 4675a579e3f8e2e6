using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Cluster;

internal static class JobCount
{
    /// <summary>Counts the jobs that exist during the work. A job takes much longer than one poll.</summary>
    public static async Task<int> DuringAsync(Lab lab, Func<Task> work)
    {
        using SwarmClient swarm = SwarmClient.Open(lab.EngineOf("node1"));
        ServiceListParameters query = new() { Filters = Filters.Of("label", StackLabels.SwarmJob) };
        HashSet<string?> jobs = [];
        Task working = work();
        while (!working.IsCompleted)
        {
            jobs.UnionWith((await swarm.Api.Swarm.ListServicesAsync(query)).Select(static s => s.ID));
            await Task.Delay(250);
        }
        await working;
        return jobs.Count;
    }
}
