using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Commands;

/// <summary>Lets this cluster write into archives of a cluster in another swarm that is gone.</summary>
internal static class TakeOverCommand
{
    public static async Task<ExitCode> RunAsync(CommandContext context, string? confirm, CancellationToken cancel)
    {
        string name = BackupProbe.Stated(context.Topology).Stanza;
        ArchiveOwnership archives = new(context);
        context.Report.Step("Checking archive ownership");
        string others = await archives.LookAsync(cancel);
        if (others.Length > 0)
            context.Report.ConfirmTyped($"{others.Trim()} The current owner will no longer be able to archive there.", name, confirm);
        bool taken = await archives.TakeAsync(cancel);
        if (taken && others.Length == 0)
            context.Report.Good("archives", "this cluster already owns all archives");
        context.Report.Json(new { Taken = taken });
        return taken ? ExitCode.Success : ExitCode.Failed;
    }
}
