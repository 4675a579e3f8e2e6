using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Planning;

/// <summary>What the last drill of each fault measured.</summary>
internal sealed class DrillHistory(CommandContext context)
{
    private readonly StoredList<DrillRun> _runs = new(context, "drill");

    /// <returns>In the order in which they were measured; nothing where there was no drill.</returns>
    public Task<IReadOnlyList<DrillRun>> ReadAsync(CancellationToken cancel) => _runs.ReadAsync(cancel);

    /// <summary>Puts runs in the place of earlier ones of the same faults.</summary>
    public Task WriteAsync(IReadOnlyList<DrillRun> runs, CancellationToken cancel) =>
        _runs.ChangeAsync(before => before.Where(r => runs.All(n => n.Fault != r.Fault)).Concat(runs), cancel);
}

/// <summary>One fault that a drill caused.</summary>
/// <param name="Gap">The longest time between two acknowledged rows.</param>
internal sealed record DrillRun(string Fault, DateTimeOffset At, TimeSpan Gap, int FailedStatements, int LostRows)
{
    /// <param name="objective">Null where the manifest states none.</param>
    public bool Passes(TimeSpan? objective) => LostRows == 0 && (objective is null || Gap <= objective);
}
