using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>An operator who does what <c>doctor</c> says, including the steps for a person.</summary>
internal sealed class SimulatedOperator(InMemoryCluster cluster, RandomFaults faults)
{
    /// <summary>The commits whose loss was accepted with a typed name.</summary>
    private readonly HashSet<int> _accepted = [];

    /// <summary>Returns when <c>doctor</c> finds no problem.</summary>
    public async Task FollowDoctorAsync()
    {
        List<string> history = [];
        while (true)
        {
            await faults.StartManagersAsync();
            List<JsonElement> problems = [.. (await cluster.RunAsync(DoctorCommand.Definition)).Problems()];
            Assert.DoesNotContain(cluster.Record.Deleted, d => !_accepted.Contains(d.Commit));
            if (problems.Count == 0)
                return;
            // Without a leader, the advice for a diverged member refers to the other problems.
            JsonElement first = problems.First(static p => $"{p.GetProperty("id")} {p.GetProperty("command")}" != "member-diverged ");
            string? command = first.GetProperty("command").GetString()?.Split(".dll ")[^1];
            history.Add($"{string.Join(", ", problems.Select(static p => $"{p.GetProperty("id")} {p.GetProperty("where")}"))}: {command}");
            faults.Log($"doctor: {history[^1]} ({first.GetProperty("what")})");
            Assert.True(history.Count(h => h == history[^1]) < 3, "The advice makes no progress.");
            if (first.GetProperty("needsPerson").GetBoolean())
                command = await ActAsync($"{first.GetProperty("id")}", $"{first.GetProperty("where")}", command);
            await (command is null ? faults.WaitForDelaysAsync() : faults.RunAsync(command));
        }
    }

    /// <returns>The command to run afterward.</returns>
    private async Task<string?> ActAsync(string finding, string where, string? command)
    {
        switch (finding)
        {
            case "node-down":
                await faults.PowerOnAsync(where);
                return command;
            case "etcd-volume-lost":
                await faults.PruneAsync([.. where.Split(", ").Select(static member => member[^1..])], stopsMembers: false);
                return command;
            case "member-diverged":
                faults.RequireCauseOfDivergence();
                _accepted.UnionWith(cluster.Record.DiskOf(where).Wal.Commits);
                return $"{command} --confirm {where}";
            case "election-blocked":
                // All hosts are up, or that finding would be first. The remaining obstacles need a decision.
                await faults.WaitForDelaysAsync();
                await faults.RunAsync(command!);
                if (cluster.Record.Primary is not null || cluster.Record.Keys.Verdict(cluster.Record.Members).Candidate is not { } leader)
                    return null;
                faults.MayDiverge = true;
                _accepted.UnionWith(cluster.Record.Disks.Values.SelectMany(static d => d.Wal.Commits).Except(Commits(leader)));
                return $"failover --confirm {leader}";
            default:
                throw new NotSupportedException($"The simulation has no step for {finding}.");
        }

        IEnumerable<int> Commits(string member) => cluster.Record.DiskOf(member).Wal.Commits;
    }
}
