using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace HAPostgres.Client;

/// <summary>The values and flags that the change tracker has for one property.</summary>
internal sealed class PropertySnapshot(PropertyEntry entry, object? current, object? original, bool isModified, bool isTemporary)
{
    private readonly object? _current = entry.Metadata.GetValueComparer().Snapshot(current);
    private readonly object? _original = entry.Metadata.GetValueComparer().Snapshot(original);

    private ValueComparer Comparer => entry.Metadata.GetValueComparer();

    public static PropertySnapshot Unchanged(PropertyEntry entry, object? value) => new(entry, value, value, false, false);

    public static PropertySnapshot Pending(PropertyEntry entry, bool hasOriginal) =>
        new(entry, entry.CurrentValue, hasOriginal && HasOriginal(entry) ? entry.OriginalValue : null, entry.IsModified, entry.IsTemporary);

    /// <summary>With notifications for changing and changed values, EF Core keeps few original values.</summary>
    private static bool HasOriginal(PropertyEntry entry) =>
        entry.EntityEntry.Metadata.GetChangeTrackingStrategy() != ChangeTrackingStrategy.ChangingAndChangedNotifications
        || entry.Metadata.IsConcurrencyToken
        || entry.Metadata.IsForeignKey();

    public void RestoreCurrent()
    {
        if (!Comparer.Equals(entry.CurrentValue, _current))
            entry.CurrentValue = Comparer.Snapshot(_current);
        if (entry.IsTemporary != isTemporary)
            entry.IsTemporary = isTemporary;
        // SaveChanges renumbers the keys of the items of a JSON collection.
        if (_original is not null && entry.Metadata.IsKey())
            RestoreOriginal(restoreFlag: false);
    }

    public void RestoreOriginal(bool restoreFlag)
    {
        if (HasOriginal(entry) && !Comparer.Equals(entry.OriginalValue, _original))
            entry.OriginalValue = Comparer.Snapshot(_original);
        if (restoreFlag && entry.IsModified != isModified)
            entry.IsModified = isModified;
    }

    public bool Matches(EntityState state) =>
        Comparer.Equals(entry.CurrentValue, _current)
        && entry.IsTemporary == isTemporary
        && (state == EntityState.Added || !HasOriginal(entry) || Comparer.Equals(entry.OriginalValue, _original))
        && (state != EntityState.Modified || entry.IsModified == isModified);
}
