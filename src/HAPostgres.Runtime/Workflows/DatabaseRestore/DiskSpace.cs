using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Workflows.Import;

namespace HAPostgres.Runtime.Workflows.DatabaseRestore;

/// <summary>Checks that a restore does not fill a member's disk.</summary>
internal sealed class DiskSpace(CommandContext context)
{
    public const string Remedy =
        "Free some space ('restore --discard' deletes what earlier restores kept), or use --member to put the private copy elsewhere.";

    private readonly Dictionary<string, long> _free = [];

    public static string Text(long bytes) => $"{(bytes + (1 << 20) - 1) >> 20} MB";

    /// <summary>Loading a database writes about as much WAL as data.</summary>
    public static long ForCopy(long size) => 2 * size + DatabaseJobs.Reserve;

    /// <summary>A member that is down does not prevent the restore.</summary>
    public async Task ReadAsync(ClusterView view, CancellationToken cancel)
    {
        var members = await MemberServices.PatroniNamesAsync(context, cancel);
        foreach ((string member, Observation<long> free) in members.Zip(await Task.WhenAll(members.Select(ReadOneAsync))))
        {
            if (!free.IsSeen(out _, out string? reason) && !Gate.Serving(member).IsOpen(context.Topology, view))
                context.Report.Warn(member, $"the free space could not be read: {reason}");
            else
                _free[member] = free.Need($"The free space of {member}", "Run 'doctor' to find the cause.");
        }

        Task<Observation<long>> ReadOneAsync(string member) =>
            Observation.OfAsync(
                async () =>
                    (await new DatabaseJobs(context).OnDiskAsync(member, new ImportChecks.FreeSpace(DatabaseJobs.Mount), cancel)).Value,
                cancel
            );
    }

    /// <param name="host">The member that also needs <paramref name="privateSize"/>.</param>
    public void Require(long size, string host, long privateSize)
    {
        foreach ((string member, long free) in _free)
        {
            long needed = ForCopy(size) + (member == host ? privateSize : 0);
            if (free < needed)
                throw DeployException.PreconditionMissing(
                    $"The restore needs {Text(needed)} on the disk of {member}, but {Text(free)} are free. No database was changed.",
                    Remedy
                );
        }
    }
}
