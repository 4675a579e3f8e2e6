using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace HAPostgres.Client;

/// <summary>One entity, and what the change tracker knows about it.</summary>
/// <remarks>It keeps the original entry: the application may hold it, and EF Core cannot find that of a shared type again.</remarks>
internal sealed class EntrySnapshot
{
    private readonly EntityLayout _layout;
    private readonly IUpdateEntry _tracked;
    private readonly object?[] _fieldless;
    private readonly (bool IsLoaded, ValueSnapshot? Shadow)[] _navigations;
    private readonly MemberEntry[] _modifiedCollections = [];

    /// <summary>For an entity without pending changes, these follow from its values, and are created only for a retry.</summary>
    private PropertySnapshot[]? _properties;

    /// <summary>A <see cref="ValueSnapshot"/>, or a shallow copy of the entity from which a retry creates one.</summary>
    private object _values;

    /// <param name="isDetected">Whether the tracker has detected all changes.</param>
    public EntrySnapshot(IUpdateEntry tracked, EntityEntry entry, EntityLayout layout, bool isDetected)
    {
        (_tracked, State, _layout) = (tracked, tracked.EntityState, layout);
        _values = layout.TryCopy(entry.Entity) ?? ValueSnapshot.Of(entry.Entity, layout);
        _fieldless = layout.Fieldless is [] ? [] : new object?[layout.Fieldless.Length];
        for (int i = 0; i < _fieldless.Length; i++)
            _fieldless[i] = layout.Fieldless[i].GetValueComparer().Snapshot(entry.Property(layout.Fieldless[i]).CurrentValue);
        _navigations = layout.Navigations is [] ? [] : new (bool, ValueSnapshot?)[layout.Navigations.Length];
        for (int i = 0; i < _navigations.Length; i++)
            _navigations[i] = Record(entry.Navigation(layout.Navigations[i]));
        if (State == EntityState.Unchanged && isDetected)
            return;
        _properties = [.. Properties().Select(p => PropertySnapshot.Pending(p, hasOriginal: State != EntityState.Added))];
        _modifiedCollections = [.. ComplexCollections().Where(static c => c.IsModified)];
    }

    public EntityEntry Entry => _tracked.ToEntityEntry();

    public EntityState State { get; }

    public bool IsJoin => Entry.Metadata.GetForeignKeys().Any(static key => key.GetReferencingSkipNavigations().Any());

    public bool HasComplexValues => Entry.ComplexProperties.Any() || Entry.ComplexCollections.Any();

    private ValueSnapshot Values => _values as ValueSnapshot ?? (ValueSnapshot)(_values = ValueSnapshot.Of(Entry.Entity, _layout, _values));

    /// <summary>Restores the values other than keys and navigations.</summary>
    public void RestoreValues() => Values.Restore(upTo: FieldKind.Mutable);

    /// <summary>Restores the current values and the navigations.</summary>
    public void RestoreEntity()
    {
        // The keys of a tracked entity must change through its entry.
        Values.Restore(upTo: Entry.State == EntityState.Detached ? FieldKind.Key : FieldKind.Links);
        foreach ((INavigationBase navigation, (_, ValueSnapshot? shadow)) in _layout.Navigations.Zip(_navigations))
        {
            shadow?.Restore(upTo: FieldKind.Links);
            if (shadow is null && navigation.IsShadowProperty() && Entry.State == EntityState.Detached)
                Entry.Navigation(navigation).CurrentValue = null;
        }
        _properties ??= [.. Properties().Select(p => PropertySnapshot.Unchanged(p, RestoredValue(p)))];
        foreach (PropertySnapshot property in _properties)
            property.RestoreCurrent();
    }

    /// <exception cref="InvalidOperationException">A complex collection differs from the original that the entry has kept.</exception>
    public void Track()
    {
        bool isStored = State is EntityState.Modified or EntityState.Unchanged;
        Entry.State = isStored ? EntityState.Unchanged : State;
        // EF Core counts such an entry as changed twice, so HasChanges would remain true after SaveChanges.
        if (isStored && Entry.State != EntityState.Unchanged && ComplexCollections().Any(static c => c.IsModified))
            throw new InvalidOperationException("The entry of an entity with a complex collection cannot be tracked again.");
    }

    /// <summary>Restores the original values, the flags and the state of the tracked entity.</summary>
    public void RestoreChanges()
    {
        foreach (PropertySnapshot property in _properties!.Where(_ => State != EntityState.Added))
            property.RestoreOriginal(restoreFlag: State != EntityState.Deleted);
        foreach (MemberEntry collection in _modifiedCollections.Where(_ => State == EntityState.Modified))
            collection.IsModified = true;
        if (Entry.State != State)
            Entry.State = State;
        foreach (
            (NavigationEntry navigation, bool isLoaded) in _layout
                .Navigations.Select(Entry.Navigation)
                .Zip(_navigations.Select(static n => n.IsLoaded))
        )
        {
            if (navigation.IsLoaded != isLoaded)
                navigation.IsLoaded = isLoaded;
        }
    }

    /// <summary>EF Core clears the navigations of a deleted entity at different times, and does not save them.</summary>
    public bool Matches() =>
        Entry.State == State
        && (State != EntityState.Modified || _modifiedCollections.All(static c => c.IsModified))
        && _properties!.All(p => p.Matches(State))
        && Values.Matches(upTo: State == EntityState.Deleted ? FieldKind.Mutable : FieldKind.Links);

    /// <summary>A unidirectional many-to-many relationship has an inverse collection that exists only in the entry.</summary>
    private static (bool, ValueSnapshot?) Record(NavigationEntry entry) =>
        (entry.IsLoaded, entry.Metadata.IsShadowProperty() ? ValueSnapshot.OfLinks(entry.CurrentValue) : null);

    /// <summary>A temporary value of the failed attempt is visible only while the field has its default value.</summary>
    private object? RestoredValue(PropertyEntry property) =>
        Array.IndexOf(_layout.Fieldless, property.Metadata) is >= 0 and int index ? _fieldless[index]
        : property.IsTemporary ? property.Metadata.Sentinel
        : property.CurrentValue;

    private IEnumerable<MemberEntry> ComplexCollections() =>
        Entry.ComplexCollections.Concat(Entry.ComplexProperties.SelectMany(ComplexCollections));

    private static IEnumerable<MemberEntry> ComplexCollections(ComplexPropertyEntry complex) =>
        complex.ComplexCollections.Concat(complex.ComplexProperties.SelectMany(ComplexCollections));

    private IEnumerable<PropertyEntry> Properties() => Entry.Properties.Concat(Entry.ComplexProperties.SelectMany(Properties));

    private static IEnumerable<PropertyEntry> Properties(ComplexPropertyEntry complex) =>
        complex.Properties.Concat(complex.ComplexProperties.SelectMany(Properties));
}
