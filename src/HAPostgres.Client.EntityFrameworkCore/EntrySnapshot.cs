using System.Collections;
using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace HAPostgres.Client;

/// <summary>The values, navigations and pending changes of one entity.</summary>
/// <remarks>It keeps the original entry, because an entry cannot be looked up again for a detached entity of a shared type.</remarks>
internal sealed class EntrySnapshot
{
    private readonly List<(ComplexPropertyEntry Entry, object? Value)> _complexValues = [];
    private readonly List<PropertySnapshot> _properties = [];
    private readonly NavigationSnapshot[] _navigations;

    public EntrySnapshot(EntityEntry entry)
    {
        (Entry, State) = (entry, entry.State);
        IsComplete = !HasComplexCollection(entry.Metadata);
        _navigations = [.. entry.Navigations.Select(static n => new NavigationSnapshot(n))];
        Add(entry.Properties, IsComplete ? entry.ComplexProperties : []);
    }

    public EntityEntry Entry { get; }

    public EntityState State { get; }

    /// <summary>False if the entity has state that is not recorded.</summary>
    public bool IsComplete { get; }

    public bool IsJoin => Entry.Metadata.GetForeignKeys().Any(static key => key.GetReferencingSkipNavigations().Any());

    /// <summary>Restores the current values and the navigations.</summary>
    public void RestoreEntity(bool keepTemporaryValues)
    {
        foreach ((ComplexPropertyEntry complex, object? value) in _complexValues)
        {
            if (!ReferenceEquals(complex.CurrentValue, value))
                complex.CurrentValue = value;
        }
        foreach (PropertySnapshot property in _properties)
            property.RestoreCurrent(keepTemporaryValues);
        foreach (NavigationSnapshot navigation in _navigations)
            navigation.Restore();
    }

    public void Track() => Entry.State = State == EntityState.Modified ? EntityState.Unchanged : State;

    /// <summary>Restores the original values, the flags and the state of the tracked entity.</summary>
    public void RestoreChanges()
    {
        foreach (PropertySnapshot property in _properties.Where(_ => State != EntityState.Added))
            property.RestoreOriginal(restoreFlag: State != EntityState.Deleted);
        if (Entry.State != State)
            Entry.State = State;
        foreach (NavigationSnapshot navigation in _navigations)
            navigation.RestoreIsLoaded();
    }

    /// <summary>EF Core clears the navigations of a deleted entity at different times, and does not save them.</summary>
    public bool Matches() =>
        Entry.State == State
        && _properties.All(p => p.Matches(State))
        && (State == EntityState.Deleted || _navigations.All(static n => n.Matches()));

    private void Add(IEnumerable<PropertyEntry> properties, IEnumerable<ComplexPropertyEntry> complexProperties)
    {
        _properties.AddRange(
            properties.Select(p => new PropertySnapshot(p, hasOriginal: State is not (EntityState.Added or EntityState.Detached)))
        );
        foreach (ComplexPropertyEntry complex in complexProperties)
        {
            _complexValues.Add((complex, complex.CurrentValue));
            if (complex.CurrentValue is not null)
                Add(complex.Properties, complex.ComplexProperties);
        }
    }

    /// <summary>Compares types, because the property <c>IsCollection</c> is declared by different interfaces in EF Core 8 and 10.</summary>
    private static bool HasComplexCollection(ITypeBase type) =>
        type.GetComplexProperties()
            .Any(static p =>
                (Nullable.GetUnderlyingType(p.ClrType) ?? p.ClrType) != p.ComplexType.ClrType || HasComplexCollection(p.ComplexType)
            );

    private sealed class PropertySnapshot
    {
        private readonly PropertyEntry _entry;
        private readonly ValueComparer _comparer;
        private readonly object? _current;
        private readonly object? _original;
        private readonly bool _isModified;
        private readonly bool _isTemporary;

        public PropertySnapshot(PropertyEntry entry, bool hasOriginal)
        {
            (_entry, _comparer) = (entry, entry.Metadata.GetValueComparer());
            (_isModified, _isTemporary) = (entry.IsModified, entry.IsTemporary);
            _current = _comparer.Snapshot(entry.CurrentValue);
            _original = hasOriginal && HasOriginal(entry) ? _comparer.Snapshot(entry.OriginalValue) : _current;
        }

        /// <summary>With notifications for changing and changed values, EF Core keeps few original values.</summary>
        private static bool HasOriginal(PropertyEntry entry) =>
            entry.EntityEntry.Metadata.GetChangeTrackingStrategy() != ChangeTrackingStrategy.ChangingAndChangedNotifications
            || entry.Metadata.IsConcurrencyToken
            || entry.Metadata.IsForeignKey();

        public void RestoreCurrent(bool keepTemporaryValue)
        {
            bool isTemporary = _isTemporary && keepTemporaryValue;
            object? value = _isTemporary && !keepTemporaryValue ? _entry.Metadata.Sentinel : _current;
            if (!_comparer.Equals(_entry.CurrentValue, value))
                _entry.CurrentValue = _comparer.Snapshot(value);
            if (_entry.IsTemporary != isTemporary)
                _entry.IsTemporary = isTemporary;
        }

        public void RestoreOriginal(bool restoreFlag)
        {
            if (HasOriginal(_entry) && !_comparer.Equals(_entry.OriginalValue, _original))
                _entry.OriginalValue = _comparer.Snapshot(_original);
            if (restoreFlag && _entry.IsModified != _isModified)
                _entry.IsModified = _isModified;
        }

        public bool Matches(EntityState state) =>
            _comparer.Equals(_entry.CurrentValue, _current)
            && _entry.IsTemporary == _isTemporary
            && (state == EntityState.Added || !HasOriginal(_entry) || _comparer.Equals(_entry.OriginalValue, _original))
            && (state != EntityState.Modified || _entry.IsModified == _isModified);
    }

    private sealed class NavigationSnapshot(NavigationEntry entry)
    {
        private readonly object? _value = entry.CurrentValue;
        private readonly object[]? _items = Items(entry);
        private readonly bool _isLoaded = entry.IsLoaded;

        private static object[]? Items(NavigationEntry entry) => (entry as CollectionEntry)?.CurrentValue?.Cast<object>().ToArray();

        public void Restore()
        {
            if (!ReferenceEquals(entry.CurrentValue, _value) && (_value is not null || entry is not CollectionEntry))
                entry.CurrentValue = _value;
            if (Matches() || entry.CurrentValue is not IEnumerable items)
                return;
            Type collection = Array.Find(
                items.GetType().GetInterfaces(),
                static i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(ICollection<>)
            )!;
            Call(collection, nameof(ICollection<object>.Clear), items, []);
            foreach (object item in _items ?? [])
                Call(collection, nameof(ICollection<object>.Add), items, [item]);
        }

        private static void Call(Type type, string method, object target, object[] arguments) =>
            type.GetMethod(method)!.Invoke(target, BindingFlags.DoNotWrapExceptions, null, arguments, null);

        public void RestoreIsLoaded()
        {
            if (entry.IsLoaded != _isLoaded)
                entry.IsLoaded = _isLoaded;
        }

        /// <summary>A collection that EF Core has created stays in place, and is empty.</summary>
        public bool Matches() =>
            entry is CollectionEntry
                ? (Items(entry) ?? []).SequenceEqual(_items ?? [], ReferenceEqualityComparer.Instance)
                : ReferenceEquals(entry.CurrentValue, _value);
    }
}
