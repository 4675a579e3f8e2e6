using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace HAPostgres.Client;

/// <summary>The state of a change tracker and its entities before the first attempt of an operation.</summary>
internal sealed class TrackerSnapshot
{
    private readonly ChangeTracker _tracker;
    private readonly EntrySnapshot[] _entries;

    /// <summary>Entities that an attempt added or attached, as they were at that moment. They may have been created before it.</summary>
    private readonly Dictionary<object, EntrySnapshot> _attached = new(ReferenceEqualityComparer.Instance);

    public TrackerSnapshot(DbContext context)
    {
        _tracker = context.ChangeTracker;
        // A deleted entity may share its key with an added one. A join entity must be tracked before the entities that it joins,
        // or EF Core creates another one.
        _entries =
        [
            .. _tracker
                .Entries()
                .Select(static entry => new EntrySnapshot(entry))
                .OrderBy(static e => e.State != EntityState.Deleted)
                .ThenBy(static e => !e.IsJoin),
        ];
    }

    /// <summary>Records the entities that the context starts to track, until the result is disposed.</summary>
    public IDisposable Record() => new Recording(this);

    /// <returns>Whether the tracker is verifiably in the recorded state.</returns>
    public bool TryRestore()
    {
        if (!_entries.Concat(_attached.Values).All(static e => e.IsComplete))
            return false;
        (bool, bool, CascadeTiming, CascadeTiming) settings = Settings;
        Settings = (false, false, CascadeTiming.Never, CascadeTiming.Never);
        try
        {
            Restore();
            return _tracker.Entries().Count() == _entries.Length && _entries.All(static e => e.Matches());
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException)
        {
            return false;
        }
        finally
        {
            Settings = settings;
        }
    }

    private (bool DetectChanges, bool LazyLoading, CascadeTiming CascadeDelete, CascadeTiming DeleteOrphans) Settings
    {
        get => (_tracker.AutoDetectChangesEnabled, _tracker.LazyLoadingEnabled, _tracker.CascadeDeleteTiming, _tracker.DeleteOrphansTiming);
        set =>
            (_tracker.AutoDetectChangesEnabled, _tracker.LazyLoadingEnabled, _tracker.CascadeDeleteTiming, _tracker.DeleteOrphansTiming) =
                value;
    }

    private void Restore()
    {
        // EF Core does not fix up relationships while the entities are detached. Clear alone would leave the entries in their states.
        foreach (EntityEntry entry in _tracker.Entries().Concat(_entries.Select(static e => e.Entry)).ToList())
            entry.State = EntityState.Detached;
        _tracker.Clear();
        foreach (EntrySnapshot attached in _attached.Values)
            attached.RestoreEntity(keepTemporaryValues: false);
        _attached.Clear();
        foreach (EntrySnapshot entry in _entries)
            entry.RestoreEntity(keepTemporaryValues: true);
        foreach (EntrySnapshot entry in _entries)
            entry.Track();
        // EF Core creates join entities for the items that remain in the collections of a deleted entity.
        HashSet<object> recorded = new(_entries.Select(static e => e.Entry.Entity), ReferenceEqualityComparer.Instance);
        foreach (EntityEntry extra in _tracker.Entries().Where(e => !recorded.Contains(e.Entity)).ToList())
            extra.State = EntityState.Detached;
        // The entries remember the relationships of the failed attempt. Detecting changes brings them up to date.
        _tracker.DetectChanges();
        foreach (EntrySnapshot entry in _entries)
            entry.RestoreEntity(keepTemporaryValues: true);
        _tracker.DetectChanges();
        foreach (EntrySnapshot entry in _entries)
            entry.RestoreChanges();
        _tracker.DetectChanges();
    }

    private sealed class Recording : IDisposable
    {
        private readonly TrackerSnapshot _snapshot;

        public Recording(TrackerSnapshot snapshot)
        {
            _snapshot = snapshot;
            snapshot._tracker.Tracking += OnTracking;
        }

        private void OnTracking(object? sender, EntityTrackingEventArgs e)
        {
            if (!e.FromQuery && !_snapshot._attached.ContainsKey(e.Entry.Entity))
                _snapshot._attached.Add(e.Entry.Entity, new(e.Entry));
        }

        public void Dispose() => _snapshot._tracker.Tracking -= OnTracking;
    }
}
