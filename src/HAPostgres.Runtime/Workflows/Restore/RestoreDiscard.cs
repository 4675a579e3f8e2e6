using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.DatabaseRestore;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Restore;

/// <summary>Deletes the data directories and the replaced databases that restores have kept.</summary>
internal static class RestoreDiscard
{
    /// <param name="database">If not null, only the replaced versions of this database are deleted.</param>
    public static async Task RunAsync(CommandContext context, string? database, string? confirm, CancellationToken cancel)
    {
        DatabaseJobs jobs = new(context);
        Observation<LiveDatabase[]> listed = await Observation.OfAsync(
            async () =>
                (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _) && view.IsStandby
                    ? []
                    : await jobs.ListAsync(cancel),
            cancel
        );
        // The leader may be down because the kept directories have filled its disk.
        if (!listed.IsSeen(out LiveDatabase[]? live, out string? reason))
        {
            if (database is not null)
                throw DeployException.Failed($"{reason}.", "Run 'status' to check that the cluster has a leader.");
            context.Report.Warn("databases", $"replaced databases are not deleted. {reason}");
        }
        var replaced = (await KeptDatabase.Records(context).ReadAsync(cancel))
            .Where(k => k.Target is null && (database ?? k.Of) == k.Of && k.IsAmong(live ?? []))
            .ToDictionary(static k => k.Name, static k => k.Oid);
        if (database is not null && replaced.Count == 0)
            throw DeployException.PreconditionMissing(
                $"No replaced version of {database} exists. Nothing was changed.",
                "To delete a copy that --as created, use DROP DATABASE."
            );
        string directories =
            "The data directories that previous restores kept will be deleted on every host, as will those of demotions and upgrade "
            + "rollbacks. They may contain writes that are in no backup.";
        string databases = replaced.Count > 0 ? $"These replaced databases will be dropped: {string.Join(", ", replaced.Keys)}." : "";
        context.Report.ConfirmTyped(
            database is null ? $"{directories} {databases}".TrimEnd() : databases,
            database ?? context.Topology.Name,
            confirm
        );

        if (database is null)
            await new MemberData(context).DiscardAsync(cancel);
        bool staging = database is null && (live ?? []).Any(static d => d.Name == DatabaseJobs.Staging);
        if (replaced.Count > 0 || staging)
            jobs.Warn(
                (await jobs.OnLeaderAsync(new DatabaseJobs.Drop(replaced, staging), cancel)).Need(
                    "A database could not be dropped",
                    "If it has subscriptions, active replication slots or prepared transactions, remove them and repeat the command."
                )
            );
        foreach (string name in replaced.Keys)
            context.Report.Good(name, "dropped");
    }
}
