using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;

namespace HAPostgres.Client;

/// <summary>
/// Allows a retry only if nothing from the failed attempt survives. A commit survives. An entity survives unless the client can restore
/// all of its state, and the client can restore only what the model maps.
/// </summary>
/// <param name="reused">The context, if a delegate of the application uses it in every attempt.</param>
internal sealed class RetryGuard(DbContext? reused)
{
    private const string Advice =
        "Use IDbContextFactory<TContext>.RunAsync, which runs all steps in one transaction and gives each attempt a new context. "
        + "Load or create the entities inside its delegate";

    private TrackerSnapshot? _tracker;
    private AttachedEntities? _attached;

    /// <summary>The other contexts that the attempt has used. One that the application has released cannot affect a retry.</summary>
    private ConditionalWeakTable<DbContext, OtherUse>? _others;
    private (string Reason, string Advice)? _commit;
    private Attempt? _attempt;
    private Exception? _refusal;

    /// <summary>The error of the last attempt.</summary>
    public Exception? Failure { get; set; }

    /// <summary>Whether any attempt may have executed a query outside a transaction.</summary>
    public bool HasQueried { get; set; }

    /// <summary>Whether a previous attempt of this operation or an outer one may have executed a query outside a transaction.</summary>
    public bool RepeatsQueries { get; set; }

    public bool UsesOtherContexts => _others is not null;

    /// <summary>Records that a part of the work may have been committed.</summary>
    public void NoteCommit(string reason, string advice = Advice) => _commit ??= (reason, advice);

    public void NoteOtherContext(DbContext other, bool saves)
    {
        // A delegate may use several contexts concurrently.
        var others = LazyInitializer.EnsureInitialized(ref _others, static () => []);
        if (saves || !others.TryGetValue(other, out OtherUse? use) || use.Lease != other.ContextId)
            others.AddOrUpdate(other, new(other.ContextId, saves));
        if (saves)
            _attached?.NoteSave(other);
    }

    /// <summary>Runs a delegate of the application, and records the entities that it can change.</summary>
    public async Task<T> RunAsync<T>(DbContext context, Func<CancellationToken, Task<T>> work, CancellationToken cancel)
    {
        _tracker ??= reused is null ? null : new(reused);
        _attempt = Attempt.Current;
        _attached ??= new(reason => _refusal = NotRetried(reason, mayHaveCommitted: _attempt?.HasCommitted == true));
        using IDisposable watching = _attached.Watch(context);
        T result = await work(cancel).ConfigureAwait(false);
        ThrowIfRefused();
        return result;
    }

    /// <summary>The delegate may have caught the exception that ended its retry.</summary>
    public void ThrowIfRefused()
    {
        if (_refusal is not null)
            throw _refusal;
    }

    /// <summary>Undoes what an earlier attempt has left, or throws.</summary>
    public void PrepareAttempt()
    {
        if (_commit is var (reason, advice))
            throw NotRetried(reason, advice);
        if (_others?.Any(static other => ContextSession.HoldsChanges(other.Key, other.Value.Lease, other.Value.HasSaved)) == true)
            throw NotRetried("it changed another DbContext that is still in use");
        _others = null;
        RepeatsQueries |= HasQueried;
        if (_tracker?.Unmapped is { } member)
            throw NotRetried($"the context tracked an entity with unmapped state ({member}), which cannot be restored");
        if (_tracker is null)
            _attached?.Restore();
        else if (!_tracker.TryRestore(_attached!))
            throw NotRetried("the change tracker could not be restored");
    }

    /// <param name="mayHaveCommitted">Whether the work can include a commit that <see cref="NoteCommit"/> has not recorded.</param>
    public InvalidOperationException NotRetried(string reason, string advice = Advice, bool mayHaveCommitted = false)
    {
        string outcome = mayHaveCommitted || _commit is not null ? "Its changes may have been committed" : "Its changes were not committed";
        InvalidOperationException error = new($"The operation failed and was not retried, because {reason}. {outcome}. {advice}.", Failure);
        Failures.MarkFinal(error);
        return error;
    }

    private sealed record OtherUse(DbContextId Lease, bool HasSaved);
}
