using System.Runtime.CompilerServices;

namespace HAPostgres.Client;

/// <summary>
/// One attempt of a unit of work that can be retried. If another transaction commits during the attempt, a retry would commit that
/// transaction twice.
/// </summary>
internal sealed class Attempt : IDisposable
{
    private static readonly AsyncLocal<Attempt?> s_current = new();

    private readonly Attempt? _outer = s_current.Value;
    private ConditionalWeakTable<object, Func<bool>>? _saves;
    private bool _hasCommitted;

    public static Attempt? Current => s_current.Value;

    /// <summary>Whether a transaction has committed, or may have committed, during the attempt, or a context assumes that one has.</summary>
    public bool HasCommitted => _hasCommitted || _saves?.Any(static save => save.Value()) == true;

    /// <summary>
    /// The running operation of EF Core. A timer or a task that the attempt starts keeps the attempt, so the owner resets this.
    /// </summary>
    public object? Owner { get; set; }

    public object? InnermostOwner => Owner ?? _outer?.InnermostOwner;

    public static Attempt Begin() => s_current.Value = new();

    public static void NoteCommit()
    {
        for (Attempt? attempt = Current; attempt is not null; attempt = attempt._outer)
            attempt._hasCommitted = true;
    }

    /// <summary>Records that a DbContext has marked its changes as saved. If it outlives the attempt, a retry would not save them again.</summary>
    public void NoteSave(object context, Func<bool> isInUse) => (_saves ??= []).AddOrUpdate(context, isInUse);

    public void Dispose() => s_current.Value = _outer;
}
