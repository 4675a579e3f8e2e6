using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;

namespace HAPostgres.Client;

/// <summary>The state of a change tracker and its entities before the first attempt of an operation.</summary>
internal sealed class TrackerSnapshot
{
    private readonly ChangeTracker _tracker;

    /// <summary>Null if the state could not be recorded.</summary>
    private readonly List<EntrySnapshot>? _entries;

    public TrackerSnapshot(DbContext context)
    {
        _tracker = context.ChangeTracker;
        bool detects = _tracker.AutoDetectChangesEnabled;
        IUpdateAdapter all = context.GetService<IUpdateAdapterFactory>().Create();
        if (detects && ChangeProbe.MayFindChanges(all.Entries))
            _tracker.DetectChanges();
        _tracker.AutoDetectChangesEnabled = false;
        try
        {
            List<EntrySnapshot> entries = [];
            EntityLayout? layout = null;
            foreach (IUpdateEntry tracked in all.Entries)
            {
                EntityEntry entry = tracked.ToEntityEntry();
                layout = layout?.Describes(entry) == true ? layout : EntityLayout.Of(entry);
                if ((Unmapped = layout.Unmapped) is not null)
                    return;
                entries.Add(new(tracked, entry, layout, detects));
            }
            _entries = entries;
        }
        catch (SystemException)
        {
            // The first attempt does not need the snapshot. TryRestore reports the failure.
        }
        finally
        {
            _tracker.AutoDetectChangesEnabled = detects;
        }
    }

    /// <summary>The name of an unmapped member of a tracked entity, or null.</summary>
    public string? Unmapped { get; }

    /// <returns>Whether the tracker is verifiably in the recorded state.</returns>
    public bool TryRestore(AttachedEntities attached)
    {
        if (_entries is null)
            return false;
        (bool, bool, CascadeTiming, CascadeTiming) settings = Settings;
        Settings = (false, false, CascadeTiming.Never, CascadeTiming.Never);
        try
        {
            // A deleted entity may share its key with an added one. A join entity must be tracked before the entities that it joins,
            // or EF Core creates another one.
            Restore([.. _entries.OrderBy(static e => e.State != EntityState.Deleted).ThenBy(static e => !e.IsJoin)], attached);
            return _tracker.Entries().Count() == _entries.Count && _entries.All(static e => e.Matches());
        }
        catch (SystemException)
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

    private void Restore(EntrySnapshot[] entries, AttachedEntities attached)
    {
        ResetComplexValues(entries);
        // EF Core does not fix up relationships while the entities are detached. Clear alone would leave the entries in their states.
        foreach (EntityEntry entry in _tracker.Entries().Concat(entries.Select(static e => e.Entry)).ToList())
            entry.State = EntityState.Detached;
        _tracker.Clear();
        attached.Restore();
        foreach (EntrySnapshot entry in entries)
            entry.RestoreEntity();
        foreach (EntrySnapshot entry in entries)
            entry.Track();
        // EF Core creates join entities for the items that remain in the collections of a deleted entity.
        DetachAllExcept(entries);
        // The entries remember the relationships of the failed attempt. Detecting changes brings them up to date.
        _tracker.DetectChanges();
        foreach (EntrySnapshot entry in entries)
            entry.RestoreEntity();
        _tracker.DetectChanges();
        foreach (EntrySnapshot entry in entries)
            entry.RestoreChanges();
        _tracker.DetectChanges();
    }

    /// <summary>Some original values of complex types have no setter. Only accepting the current values changes them.</summary>
    private void ResetComplexValues(EntrySnapshot[] all)
    {
        HashSet<object> stored = new(
            _tracker.Entries().Where(static e => e.State is EntityState.Unchanged or EntityState.Modified).Select(static e => e.Entity),
            ReferenceEqualityComparer.Instance
        );
        EntrySnapshot[] entries = [.. all.Where(e => stored.Contains(e.Entry.Entity) && e.HasComplexValues)];
        foreach (EntrySnapshot entry in entries)
            entry.RestoreValues();
        foreach (EntrySnapshot entry in entries)
            entry.Entry.DetectChanges();
        DetachAllExcept(entries);
        _tracker.AcceptAllChanges();
    }

    private void DetachAllExcept(EntrySnapshot[] entries)
    {
        HashSet<object> kept = new(entries.Select(static e => e.Entry.Entity), ReferenceEqualityComparer.Instance);
        foreach (EntityEntry other in _tracker.Entries().Where(e => !kept.Contains(e.Entity)).ToList())
            other.State = EntityState.Detached;
    }
}
