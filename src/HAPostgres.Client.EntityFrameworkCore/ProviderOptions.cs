using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql.EntityFrameworkCore.PostgreSQL.Infrastructure;

namespace HAPostgres.Client;

/// <summary>
/// The options that <c>UseHAPostgres</c> sets. <c>AddDbContext</c> builds the options for each context, and each call on the builder
/// copies them.
/// </summary>
internal static class ProviderOptions
{
    private static readonly WarningsConfiguration s_initialWarnings = new CoreOptionsExtension().WarningsConfiguration;

    private static readonly ConditionalWeakTable<HAPostgresDataSource, DbContextOptions> s_defaults = [];

    public static DbContextOptions Configure(
        DbContextOptionsBuilder options,
        HAPostgresDataSource database,
        Action<NpgsqlDbContextOptionsBuilder>? configure
    )
    {
        options.UseNpgsql(database.Pool.DataSource, npgsql =>
        {
            npgsql.ExecutionStrategy(Own);
            configure?.Invoke(npgsql);
            if (RelationalOptionsExtension.Extract(options.Options).ExecutionStrategyFactory is { } create)
                npgsql.ExecutionStrategy(dependencies => GuardedStrategy.Around(create(dependencies), dependencies));
        });
        if (options.Options.FindExtension<HAPostgresOptionsExtension>() is null)
            options.AddInterceptors(OrderedInterceptors.Own);
        ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension(new HAPostgresOptionsExtension(database));
        return options.Options;

        // Aspire inspects the strategy without a context.
        IExecutionStrategy Own(ExecutionStrategyDependencies dependencies) =>
            dependencies.CurrentContext is null
                ? new FailoverStrategy(dependencies, database)
                : new DeferredStrategy(dependencies, database);
    }

    /// <summary>Has the effect of <see cref="Configure"/> without a delegate, and reuses the result of an earlier call.</summary>
    /// <returns>False unless the builder has only core options, with the initial warnings.</returns>
    public static bool TryCopyDefaults(DbContextOptionsBuilder options, HAPostgresDataSource database)
    {
        if (
            options.Options.Extensions.ToArray() is not [CoreOptionsExtension core]
            || !core.WarningsConfiguration.ShouldUseSameServiceProvider(s_initialWarnings)
        )
            return false;
        DbContextOptions defaults = s_defaults.GetValue(database, static d => Configure(new(), d, configure: null));
        IDbContextOptionsBuilderInfrastructure builder = options;
        builder.AddOrUpdateExtension(
            core.WithWarningsConfiguration(defaults.GetExtension<CoreOptionsExtension>().WarningsConfiguration)
                .WithInterceptors(OrderedInterceptors.Own)
        );
        // The builder stores an extension under its own type, regardless of the type argument.
        builder.AddOrUpdateExtension(RelationalOptionsExtension.Extract(defaults));
        builder.AddOrUpdateExtension(defaults.GetExtension<HAPostgresOptionsExtension>());
        return true;
    }
}
