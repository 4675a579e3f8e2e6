using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;

namespace HAPostgres.InMemory;

/// <summary>
/// Copies the state of one simulator object into another, field by field, so that a new field is included automatically. The target
/// keeps its own callbacks, clock and locks.
/// </summary>
internal sealed class StateCopy
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>An object that is referenced twice is copied once.</summary>
    private readonly Dictionary<object, object> _copies = new(ReferenceEqualityComparer.Instance);

    public static void Into<T>(T target, T source)
        where T : class => new StateCopy().Copy(source, target);

    private object? Copy(object? source, object? target)
    {
        if (source is Delegate or TimeProvider or Lock or DirectoryInfo)
            return target;
        if (source is null or string or ValueType or Task)
            return source;
        if (_copies.TryGetValue(source, out object? copy))
            return copy;
        Type type = source.GetType();
        return _copies[source] = source switch
        {
            JsonNode json => json.DeepClone(),
            // The data of a config cannot be changed.
            IList<byte> => source,
            string[] strings => strings.Clone(),
            long[] numbers => numbers.Clone(),
            IEnumerable items => CopyItems(items, target ?? EmptyLike(items)),
            _ when type.Assembly == typeof(ServiceSpec).Assembly => CopyModel(source),
            // Records are immutable.
            _ when typeof(IEquatable<>).MakeGenericType(type).IsAssignableFrom(type) => source,
            _ when type.Assembly == typeof(StateCopy).Assembly => CopyFields(source, target ?? RuntimeHelpers.GetUninitializedObject(type)),
            _ => throw new NotSupportedException($"Cannot copy {type}."),
        };
    }

    private object CopyFields(object source, object target)
    {
        _copies[source] = target;
        foreach (FieldInfo field in source.GetType().GetFields(Instance))
            field.SetValue(target, Copy(field.GetValue(source), field.GetValue(target)));
        return target;
    }

    private object CopyModel(object source)
    {
        object target = Activator.CreateInstance(source.GetType())!;
        foreach (PropertyInfo property in source.GetType().GetProperties())
            property.SetValue(target, Copy(property.GetValue(source), null));
        return target;
    }

    private static object EmptyLike(IEnumerable source) =>
        Activator.CreateInstance(
            source.GetType(),
            source.GetType().GetProperty(nameof(SortedSet<>.Comparer)) is { } comparer ? [comparer.GetValue(source)] : []
        )!;

    private object CopyItems(IEnumerable source, object target)
    {
        target.GetType().GetMethod(nameof(IList.Clear))!.Invoke(target, null);
        if (source is IDictionary entries)
        {
            foreach (DictionaryEntry entry in entries)
                ((IDictionary)target).Add(Copy(entry.Key, null)!, Copy(entry.Value, null));
            return target;
        }
        MethodInfo add = target.GetType().GetMethod(nameof(IList.Add))!;
        foreach (object? item in source)
            add.Invoke(target, [Copy(item, null)]);
        return target;
    }
}
