using System.Reflection;

namespace HAPostgres.Containers;

/// <summary>Routes the calls of an interface, and of the interfaces that its properties return, through one function.</summary>
#pragma warning disable CA1852 // DispatchProxy derives from it at run time.
internal class Interceptor : DispatchProxy
#pragma warning restore CA1852
{
    private Func<object?> _target = null!;
    private Handler _handler = null!;

    public delegate object? Handler(string method, object?[] arguments, Func<object?> proceed);

    public static object Wrap(Type type, Func<object?> target, Handler handler)
    {
        var proxy = (Interceptor)Create(type, typeof(Interceptor));
        (proxy._target, proxy._handler) = (target, handler);
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        return targetMethod!.IsSpecialName ? Wrap(targetMethod.ReturnType, Proceed, _handler) : _handler(targetMethod.Name, args!, Proceed);

        object? Proceed() => targetMethod.Invoke(_target(), BindingFlags.DoNotWrapExceptions, null, args, null);
    }
}
