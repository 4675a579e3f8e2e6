using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace HAPostgres.Client.Analyzers;

/// <summary>Where a connection leads.</summary>
/// <param name="Pool">Null where its mode is not known.</param>
/// <param name="Said">The code that names the port; null where none does.</param>
internal readonly record struct Route(Port Port, Pool? Pool = null, Read Read = Read.None, SyntaxNode? Said = null);

/// <summary>The form of <c>ReadAsync</c> that supplied a connection.</summary>
internal enum Read
{
    None,

    /// <summary>Each statement commits separately, and all of them run again after a failover.</summary>
    Repeated,

    /// <summary>A read-only transaction.</summary>
    Only,
}

internal enum Port
{
    Unknown,
    Pool,
    Leader,
    Replicas,
}

/// <summary>Follows a connection, a command or a data source to where the code says which port it uses.</summary>
internal sealed class Routes(Compilation compilation)
{
    private readonly Lazy<Pool?> _pool = new(() => Pool.OfAll(compilation, CancellationToken.None));

    /// <summary>As the client connects by itself.</summary>
    public Route OfClient => new(Port.Pool, _pool.Value?.For(default));

    public Route Of(IOperation? operation) =>
        operation switch
        {
            IConversionOperation conversion => Of(conversion.Operand),
            IAwaitOperation await => Of(await.Operation),
            ILocalReferenceOperation local => Of(Variables.ValueOf(local)),
            IParameterReferenceOperation parameter => OfParameter(parameter),
            IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ImplicitReceiver } => Of(Initialized(operation)),
            IPropertyReferenceOperation property => OfProperty(property),
            IObjectCreationOperation { Type: { } type } creation when IsOf("Npgsql", type) => OfCreated(creation),
            IInvocationOperation call => OfCall(call),
            _ => default,
        };

    private Route OfProperty(IPropertyReferenceOperation property) =>
        (property.Property.ContainingType.Name, property.Property.Name) switch
        {
            (Calls.DataSource, "Pool") => OfClient with { Said = property.Syntax },
            (Calls.DataSource, "Leader") => new(Port.Leader),
            (Calls.DataSource, "Replicas") => new(Port.Replicas, Said: property.Syntax),
            ("HostsDataSource", "DataSource") => Of(property.Instance),
            (_, "BatchCommands" or "Connection") when IsOf("Npgsql", property.Property.ContainingType) => Of(property.Instance),
            _ => default,
        };

    private Route OfCreated(IObjectCreationOperation creation)
    {
        IEnumerable<IOperation?> given = creation.Arguments.Select(static a => a.Value);
        if (creation.Initializer is { } initializer)
            given = given.Concat(
                initializer
                    .Initializers.OfType<ISimpleAssignmentOperation>()
                    .Where(static a => a.Target is IPropertyReferenceOperation { Property.Name: "Connection" })
                    .Select(static a => a.Value)
            );
        if (creation.Type!.Name == "NpgsqlBatchCommand")
            given = [BatchOf(creation)];
        return given.Select(Of).FirstOrDefault(static r => r.Port != Port.Unknown);
    }

    private Route OfCall(IInvocationOperation call) =>
        call.TargetMethod switch
        {
            { Name: "ConnectionString" or "UnverifiedConnectionString", ContainingType: { ContainingType: { } endpoints } port }
                when Pool.Of(endpoints) is { } pool => port.Name switch
            {
                "Pool" => new(Port.Pool, pool.For(UsernameOf(call)), Said: NameOf(call)),
                "Primary" => new(Port.Leader),
                "Replicas" => new(Port.Replicas, Said: NameOf(call)),
                _ => default,
            },
            { Name: "Create", IsStatic: true, ContainingType: { Name: "NpgsqlDataSource" } type } when IsOf("Npgsql", type) => Of(
                call.Arguments[0].Value
            ),
            {
                Name: "OpenConnection"
                    or "OpenConnectionAsync"
                    or "CreateConnection"
                    or "CreateCommand"
                    or "CreateBatch"
                    or "BeginTransaction"
                    or "BeginTransactionAsync"
                    or "Build"
                    or "ConfigureAwait"
            } => Of(call.Instance),
            _ => default,
        };

    private static Optional<object?> UsernameOf(IInvocationOperation call) =>
        call.Arguments.FirstOrDefault(static a => a.Parameter?.Name == "username")?.Value.ConstantValue ?? default;

    private static ExpressionSyntax? NameOf(IInvocationOperation call) => (call.Syntax as InvocationExpressionSyntax)?.Expression;

    /// <summary>The connection that a unit of work is given.</summary>
    private Route OfParameter(IParameterReferenceOperation parameter)
    {
        for (IOperation? outer = parameter.Parent; outer is not null; outer = outer.Parent)
        {
            if (
                outer is IAnonymousFunctionOperation work
                && SymbolEqualityComparer.Default.Equals(work.Symbol, parameter.Parameter.ContainingSymbol)
            )
                return Calls.TakingWork(work) is { TargetMethod: { ContainingType.Name: Calls.DataSource } method }
                    ? OfClient with
                    {
                        Read =
                            method.Name != "ReadAsync" ? Read.None
                            : method.Parameters[0].Type.Name == "IsolationLevel" ? Read.Only
                            : Read.Repeated,
                    }
                    : default;
        }
        return default;
    }

    private static IOperation? Initialized(IOperation operation)
    {
        IOperation? outer = operation.Parent;
        while (outer is not (null or IObjectCreationOperation))
            outer = outer.Parent;
        return outer;
    }

    private static IOperation? BatchOf(IOperation command)
    {
        for (IOperation? outer = command.Parent; outer is not null; outer = outer.Parent)
        {
            if (outer is IObjectCreationOperation { Type.Name: "NpgsqlBatch" })
                return outer;
            if (
                outer is IInvocationOperation { TargetMethod.Name: "Add" } add
                && add.Instance is IPropertyReferenceOperation { Instance: { } batch and not IInstanceReferenceOperation }
            )
                return batch;
        }
        return null;
    }

    private static bool IsOf(string assembly, ITypeSymbol type) => type.ContainingAssembly?.Name == assembly;
}
