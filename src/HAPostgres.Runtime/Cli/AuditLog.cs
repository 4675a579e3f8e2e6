using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Cli;

/// <summary>Who ran which command that may change the cluster, and how it ended. It is written under the cluster's lock.</summary>
internal static class AuditLog
{
    /// <summary>With <see cref="LongestCommand"/> within the 500 kB of a config, whatever JSON has to escape.</summary>
    public const int Kept = 200;

    private const int LongestCommand = 200;

    private static readonly ScaledLimit s_limit = ScaledLimit.Docker(TimeSpan.FromSeconds(5));

    /// <returns>The oldest first.</returns>
    public static Task<IReadOnlyList<AuditRecord>> ReadAsync(CommandContext context, CancellationToken cancel) =>
        Stored(context).ReadAsync(cancel);

    /// <summary>Runs a command under its guard. Its record is there before it changes anything, so also where it is killed.</summary>
    /// <param name="line">As it was typed. No option takes a secret.</param>
    public static Task<T> RunAsync<T>(
        CommandContext context,
        GuardRequest request,
        string line,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancel
    )
    {
        work = request.Guard.AfterRepair(context, work);
        bool records = request.Guard.Locks && !context.Options.DryRun;
        return ClusterGuard.RunAsync(context, request, records ? held => RecordedAsync(context, line, work, held) : work, cancel);
    }

    private static async Task<T> RecordedAsync<T>(
        CommandContext context,
        string line,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancel
    )
    {
        AuditRecord begun = new(
            context.Clock.GetUtcNow(),
            Environment.UserName,
            Environment.MachineName,
            string.Concat(line.EnumerateRunes().Take(LongestCommand)),
            ExitCode: null
        );
        await WriteAsync(context, begun, begun);
        ExitCode code = ExitCode.Failed;
        try
        {
            T result = await work(cancel);
            code = result is ExitCode own ? own : ExitCode.Success;
            return result;
        }
        catch (Exception e)
        {
            code = Failure.OfCommand(e, cancel.IsCancellationRequested).ExitCode;
            throw;
        }
        finally
        {
            string repairs = context.Repairs.Count > 0 ? $" (repair: {string.Join(", ", context.Repairs.Distinct())})" : "";
            await WriteAsync(context, begun, begun with { Command = begun.Command + repairs, ExitCode = (int)code });
        }
    }

    /// <summary>Also after Ctrl-C. A record that cannot be written keeps nobody from repairing the cluster.</summary>
    private static async Task WriteAsync(CommandContext context, AuditRecord begun, AuditRecord record)
    {
        using CancellationTokenSource limit = new(context.Scale.Of(s_limit), context.Clock);
        if (!(await Observation.OfAsync(StoreAsync, CancellationToken.None)).IsSeen(out _, out string? reason))
            context.Report.Warn("history", $"this command could not be recorded: {reason}");

        async Task<bool> StoreAsync()
        {
            // The records belong to the stack: 'remove' leaves nothing behind.
            if ((await context.Swarm.ServicesAsync(context.Topology.Name, limit.Token)).Count == 0)
                return false;
            await Stored(context).ChangeAsync(all => all.Where(r => r != begun).Append(record).TakeLast(Kept), limit.Token);
            return true;
        }
    }

    private static StoredList<AuditRecord> Stored(CommandContext context) => new(context, "audit");
}

/// <param name="At">When it began, by the clock of its machine.</param>
/// <param name="ExitCode">Null where it still runs, or was killed.</param>
internal sealed record AuditRecord(DateTimeOffset At, string User, string Machine, string Command, int? ExitCode);
