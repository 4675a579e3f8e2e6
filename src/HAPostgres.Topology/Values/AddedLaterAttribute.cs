using System.Collections;

namespace HAPostgres;

/// <summary>
/// On a property of the model that earlier releases lack: while it is null, false or empty it is part of neither digest nor text, so that
/// clusters that do without it stay as they are.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class AddedLaterAttribute : Attribute
{
    /// <summary>Whether a cluster with this value does without the property.</summary>
    public static bool IsAbsent(object? value) =>
        value is null or false || (value is IEnumerable items and not string && !items.Cast<object>().Any());
}
