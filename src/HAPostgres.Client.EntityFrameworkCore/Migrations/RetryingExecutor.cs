using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;

namespace HAPostgres.Client;

/// <summary>Runs each migration of EF Core 8 in the execution strategy, as later versions do.</summary>
/// <remarks>Later versions add members to the interface, so a class that implements it could not be loaded with them.</remarks>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it at run time.")]
internal class RetryingExecutor : DispatchProxy
{
    private IMigrationCommandExecutor _inner = null!;

    public static bool IsNeeded => typeof(IMigrationCommandExecutor).Assembly.GetName().Version!.Major == 8;

    public static IMigrationCommandExecutor Around(IMigrationCommandExecutor inner)
    {
        var proxy = Create<IMigrationCommandExecutor, RetryingExecutor>();
        ((RetryingExecutor)(object)proxy)._inner = inner;
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        List<MigrationCommand> commands = [.. (IEnumerable<MigrationCommand>)args![0]!];
        var connection = (IRelationalConnection)args[1]!;
        (bool async, CancellationToken cancel) = args is [_, _, CancellationToken token] ? (true, token) : (false, default);
        Task running = connection.Context.GetService<IExecutionStrategy>() is GuardedStrategy strategy
            ? strategy.MigrateAsync(ExecuteAsync, isMigrator: false, async, cancel)
            : ExecuteAsync(cancel);
        if (!async)
            running.GetAwaiter().GetResult();
        return async ? running : null;

        async Task<bool> ExecuteAsync(CancellationToken attempt)
        {
            if (async)
                await _inner.ExecuteNonQueryAsync(commands, connection, attempt).ConfigureAwait(false);
            else
                _inner.ExecuteNonQuery(commands, connection);
            return true;
        }
    }
}
