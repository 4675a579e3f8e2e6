using System.Reflection;

namespace HAPostgres;

/// <summary>Reads properties through delegates, because a topology of a thousand hosts has thousands of values.</summary>
internal static class PropertyAccess
{
    /// <summary>A struct's own methods take it by reference.</summary>
    private delegate TValue GetterOfStruct<TTarget, TValue>(ref TTarget target);

    private delegate Func<object, object?> GetterFactory(PropertyInfo property);

    public static Func<object, object?> Getter(PropertyInfo property)
    {
        MethodInfo factory = typeof(PropertyAccess)
            .GetMethod(nameof(TypedGetter), BindingFlags.NonPublic | BindingFlags.Static)!
            .MakeGenericMethod(property.DeclaringType!, property.PropertyType);
        // MethodInfo.Invoke would compile a stub for each pair of types, which slows the start of a command.
        return ((GetterFactory)factory.CreateDelegate(typeof(GetterFactory)))(property);
    }

    private static Func<object, object?> TypedGetter<TTarget, TValue>(PropertyInfo property)
    {
        if (typeof(TTarget).IsValueType)
        {
            var getOfStruct = (GetterOfStruct<TTarget, TValue>)property.GetMethod!.CreateDelegate(typeof(GetterOfStruct<TTarget, TValue>));
            return target =>
            {
                var value = (TTarget)target;
                return getOfStruct(ref value);
            };
        }
        var get = (Func<TTarget, TValue>)property.GetMethod!.CreateDelegate(typeof(Func<TTarget, TValue>));
        return target => get((TTarget)target);
    }
}
