using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace HAPostgres.Client;

/// <summary>
/// The entities that a delegate adds or attaches. If a retry attaches the same object again, that object has outlived the failed attempt,
/// and it must arrive in the same state as the first time.
/// </summary>
/// <param name="refuse">Returns the exception that ends the retry for the given reason.</param>
internal sealed class AttachedEntities(Func<string, Exception> refuse)
{
    private ConditionalWeakTable<object, Attachment>? _entities;
    private long _count;
    private int _attempt;

    /// <summary>An entity that the application has released cannot return, so it is not kept.</summary>
    private ConditionalWeakTable<object, Attachment> Entities => LazyInitializer.EnsureInitialized(ref _entities, static () => []);

    /// <summary>Records the entities that the context starts to track, until the result is disposed.</summary>
    public IDisposable Watch(DbContext context) => new Watcher(this, context.ChangeTracker);

    /// <summary>Records the entities that another context is about to save. Its interceptors may already have changed them.</summary>
    public void NoteSave(DbContext other)
    {
        foreach (EntityEntry entry in other.ChangeTracker.Entries())
        {
            if (EntityLayout.Of(entry).Unmapped is not null)
                Record(entry, isComparable: false);
        }
    }

    /// <summary>Restores the mapped state, which includes generated keys. No context may track the entities.</summary>
    public void Restore()
    {
        if (_entities is null)
            return;
        foreach (
            Attachment entity in Entities
                .Select(static e => e.Value)
                .Where(e => e.Attempt == _attempt)
                .OrderByDescending(static e => e.Number)
        )
            entity.State.Restore(upTo: FieldKind.Key);
        _attempt++;
    }

    private void Record(EntityEntry entry, bool isComparable)
    {
        // A delegate may use several contexts concurrently.
        lock (Entities)
        {
            if (Entities.TryGetValue(entry.Entity, out Attachment? first) && first.Attempt == _attempt)
                return;
            var state = ValueSnapshot.Of(entry.Entity, EntityLayout.Of(entry));
            if (first is not null && !(isComparable && state.Contents().SequenceEqual(first.State.Contents())))
                throw refuse($"an entity of type {entry.Metadata.ClrType.Name} outlived the failed attempt, which may have changed it");
            Entities.AddOrUpdate(entry.Entity, new(state, _attempt, _count++));
        }
    }

    private sealed record Attachment(ValueSnapshot State, int Attempt, long Number);

    private sealed class Watcher : IDisposable
    {
        private readonly AttachedEntities _owner;
        private readonly ChangeTracker _tracker;

        public Watcher(AttachedEntities owner, ChangeTracker tracker)
        {
            (_owner, _tracker) = (owner, tracker);
            tracker.Tracking += OnTracking;
        }

        private void OnTracking(object? sender, EntityTrackingEventArgs e)
        {
            if (!e.FromQuery)
                _owner.Record(e.Entry, isComparable: true);
        }

        public void Dispose() => _tracker.Tracking -= OnTracking;
    }
}
