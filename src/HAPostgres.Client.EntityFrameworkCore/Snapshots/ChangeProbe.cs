using System.Collections;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace HAPostgres.Client;

/// <summary>Proves that an entity has no change to detect, in a fraction of the time that <c>DetectChanges</c> needs.</summary>
internal sealed class ChangeProbe(IEntityType type)
{
    private static readonly ConditionalWeakTable<IEntityType, ChangeProbe> s_probes = [];

    private readonly INavigationBase[] _navigations = [.. type.GetNavigations(), .. type.GetSkipNavigations()];
    private readonly bool _notifies = type.GetChangeTrackingStrategy() != ChangeTrackingStrategy.Snapshot;

    /// <summary>Null if only EF Core can compare the entity.</summary>
    private readonly Value[]? _values =
        type.GetComplexProperties().Any() || type.GetProperties().Any(static p => !p.IsAutoLoaded)
            ? null
            : [.. type.GetProperties().Select(static p => (Value)Activator.CreateInstance(typeof(Value<>).MakeGenericType(p.ClrType), p)!)];

    /// <summary>False if <c>DetectChanges</c> would find nothing.</summary>
    public static bool MayFindChanges(IEnumerable<IUpdateEntry> entries)
    {
        (IEntityType? Type, ChangeProbe? Probe) last = default;
        foreach (IUpdateEntry entry in entries)
        {
            if (entry.EntityType != last.Type)
                last = (entry.EntityType, s_probes.GetValue(entry.EntityType, static type => new(type)));
            if (last.Probe!.MayHaveChanged(entry))
                return true;
        }
        return false;
    }

    private bool MayHaveChanged(IUpdateEntry entry)
    {
        if (_notifies)
            return false;
        if (_values is null || entry.EntityState != EntityState.Unchanged)
            return true;
        foreach (Value value in _values)
        {
            if (value.Differs(entry))
                return true;
        }
        foreach (INavigationBase navigation in _navigations)
        {
            (object? current, object? known) = (entry.GetCurrentValue(navigation), entry.GetRelationshipSnapshotValue(navigation));
            if (navigation.IsCollection ? !HaveSameItems((IEnumerable?)current, known) : current != known)
                return true;
        }
        return false;
    }

    private static bool HaveSameItems(IEnumerable? current, object? known) =>
        known is HashSet<object> { Count: > 0 } items
            ? current is not null && items.SetEquals(current.Cast<object>())
            : known is null or HashSet<object> && current?.Cast<object>().Any() != true;

    private abstract class Value
    {
        public abstract bool Differs(IUpdateEntry entry);
    }

    /// <summary>Compares a property with its original value, without boxing.</summary>
    private sealed class Value<T>(IProperty property) : Value
    {
        private readonly ValueComparer _comparer = property.GetValueComparer();
        private readonly ValueComparer<T>? _typed = property.GetValueComparer() as ValueComparer<T>;

        public override bool Differs(IUpdateEntry entry)
        {
            (T current, T original) = (entry.GetCurrentValue<T>(property), entry.GetOriginalValue<T>(property));
            return !(
                current is null || original is null || _typed is null
                    ? _comparer.Equals(current, original)
                    : _typed.Equals(current, original)
            );
        }
    }
}
