using Mono.Cecil;

namespace HAPostgres.Layers;

/// <summary>The compiled calls of the runtime, by the outermost type of the caller. Lambdas and async methods are included.</summary>
internal static class RuntimeCalls
{
    private static readonly ILookup<string, MethodReference> s_calls = Read();

    public static IEnumerable<string> Callers(Func<MethodReference, bool> selected) =>
        s_calls.Where(type => type.Any(selected)).Select(static type => type.Key);

    private static ILookup<string, MethodReference> Read()
    {
        using var runtime = ModuleDefinition.ReadModule(System.Reflection.Assembly.Load("HAPostgres.Runtime").Location);
        return (
            from type in runtime.GetTypes()
            from method in type.Methods
            where method.HasBody
            from called in method.Body.Instructions.Select(static i => i.Operand).OfType<MethodReference>()
            select (Type: Outermost(type).Name, Called: called)
        ).ToLookup(static call => call.Type, static call => call.Called);
    }

    private static TypeDefinition Outermost(TypeDefinition type) => type.DeclaringType is { } outer ? Outermost(outer) : type;
}
