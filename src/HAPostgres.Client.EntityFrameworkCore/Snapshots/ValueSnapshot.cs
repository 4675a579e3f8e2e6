using System.Collections;
using System.Collections.Concurrent;

namespace HAPostgres.Client;

/// <summary>The mapped contents of an entity or of one of its values. They are restored in place, so references stay valid.</summary>
internal abstract class ValueSnapshot
{
    private static readonly ConcurrentDictionary<Type, Recorder?> s_recorders = new();

    private delegate ValueSnapshot? Recorder(object value, Walk? walk);

    /// <param name="entity">The object to restore.</param>
    /// <param name="layout">Its fields.</param>
    /// <param name="copy">An earlier copy of the entity whose values are recorded, or null for the current values.</param>
    public static ValueSnapshot Of(object entity, EntityLayout layout, object? copy = null) =>
        new Members(entity, copy ?? entity, layout.Fields, new(entity, layout));

    /// <summary>Records which entities a collection contains.</summary>
    public static ValueSnapshot? OfLinks(object? collection) =>
        collection is null ? null : RecorderOf(collection)?.Invoke(collection, null);

    /// <param name="upTo">The last kind of field to restore.</param>
    public abstract void Restore(FieldKind upTo);

    /// <param name="upTo">The last kind of field to compare.</param>
    public abstract bool Matches(FieldKind upTo);

    /// <summary>A sequence that is equal for equal states. Keys are left out, because each attempt generates its own.</summary>
    public abstract IEnumerable<object?> Contents();

    private static Recorder? RecorderOf(object value) => s_recorders.GetOrAdd(value.GetType(), static type => EntityLayout.IsPlain(type)
                ? null
            : !type.IsValueType && ItemType(type) is { } item
                ? typeof(Items<>).MakeGenericType(item).GetMethod(nameof(Items<>.Record))!.CreateDelegate<Recorder>()
            : static (value, walk) => walk is null ? null : new Members(value, value, walk.Layout.FieldsOfValue(value.GetType()), walk));

    private static Type? ItemType(Type type) =>
        Array
            .Find(type.GetInterfaces(), static i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(ICollection<>))
            ?.GenericTypeArguments[0];

    private static bool IsSame(object? one, object? other) => one is ValueType or string ? one.Equals(other) : one == other;

    /// <summary>Visits each value of one entity once.</summary>
    private sealed class Walk(object entity, EntityLayout layout)
    {
        private HashSet<object>? _seen;

        public EntityLayout Layout => layout;

        public ValueSnapshot? Record(object? value) =>
            value is not null
            && RecorderOf(value) is { } record
            && (_seen ??= new(ReferenceEqualityComparer.Instance) { entity }).Add(value)
                ? record(value, this)
                : null;
    }

    private sealed class Members : ValueSnapshot
    {
        private readonly object _target;
        private readonly Field[] _fields;
        private readonly (object? Value, ValueSnapshot? Inner, object? Copy)[] _values;

        public Members(object target, object source, Field[] fields, Walk walk)
        {
            (_target, _fields, _values) = (target, fields, new (object?, ValueSnapshot?, object?)[fields.Length]);
            for (int i = 0; i < fields.Length; i++)
            {
                if (fields[i].Info.GetValue(source) is not { } value)
                    continue;
                _values[i] = fields[i].Kind switch
                {
                    FieldKind.Mutable => (value, walk.Record(value), fields[i].Comparer?.Snapshot(value)),
                    FieldKind.Links => (value, OfLinks(value), null),
                    FieldKind.Unmapped => (Summary(value), null, null),
                    _ => (value, null, null),
                };
            }
        }

        /// <summary>Unmapped state is known to be equal only if it is a plain value or an empty collection.</summary>
        private static object? Summary(object value) =>
            RecorderOf(value) is null ? value
            : value is ICollection { Count: 0 } or IReadOnlyCollection<object> { Count: 0 } ? null
            : new object();

        public override void Restore(FieldKind upTo)
        {
            foreach (int i in Mapped(upTo))
            {
                (object? value, ValueSnapshot? inner, object? copy) = _values[i];
                inner?.Restore(upTo);
                // Only its comparer can restore a value that has private state.
                if (copy is not null && !_fields[i].Comparer!.Equals(value, copy))
                    _values[i].Value = value = _fields[i].Comparer!.Snapshot(copy);
                _fields[i].Info.SetValue(_target, value);
            }
        }

        public override bool Matches(FieldKind upTo) =>
            Mapped(upTo).All(i => IsSame(_fields[i].Info.GetValue(_target), _values[i].Value) && _values[i].Inner?.Matches(upTo) != false);

        public override IEnumerable<object?> Contents() =>
            _values
                .Where((_, i) => _fields[i].Kind is not (FieldKind.Link or FieldKind.Key))
                .SelectMany(static v => v.Inner?.Contents() ?? [v.Value]);

        private IEnumerable<int> Mapped(FieldKind upTo) => Enumerable.Range(0, _fields.Length).Where(i => _fields[i].Kind <= upTo);
    }

    private sealed class Items<T>(ICollection<T> target, T[] items, ValueSnapshot?[] inner) : ValueSnapshot
    {
        private static readonly bool s_arePlain = EntityLayout.IsPlain(typeof(T));

        /// <param name="walk">Null if the items are entities, which have their own snapshots.</param>
        public static Items<T> Record(object value, Walk? walk)
        {
            var target = (ICollection<T>)value;
            T[] items = target.ToArray();
            return new(target, items, s_arePlain || walk is null ? [] : Array.ConvertAll(items, item => walk.Record(item)));
        }

        private bool HasSameItems =>
            s_arePlain
                ? target.SequenceEqual(items)
                : target.Count == items.Length && target.Zip(items).All(static p => IsSame(p.First, p.Second));

        public override void Restore(FieldKind upTo)
        {
            foreach (ValueSnapshot? item in inner)
                item?.Restore(upTo);
            if (target is T[] array)
            {
                items.CopyTo(array, 0);
            }
            else if (!HasSameItems)
            {
                target.Clear();
                Array.ForEach(items, target.Add);
            }
        }

        public override bool Matches(FieldKind upTo) => HasSameItems && inner.All(item => item?.Matches(upTo) != false);

        public override IEnumerable<object?> Contents() =>
            (s_arePlain ? items.Cast<object?>() : inner.SelectMany((item, i) => item?.Contents() ?? [items[i]])).Prepend(items.Length);
    }
}
