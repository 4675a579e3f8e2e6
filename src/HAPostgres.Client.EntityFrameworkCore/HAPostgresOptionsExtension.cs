using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace HAPostgres.Client;

/// <summary>
/// Stores the database in the options of a context, and registers services. With <c>UseInternalServiceProvider</c> the services are not
/// registered, so the interceptors must be correct without them.
/// </summary>
internal sealed class HAPostgresOptionsExtension(HAPostgresDataSource database) : IDbContextOptionsExtension
{
    public HAPostgresDataSource Database => database;

    public DbContextOptionsExtensionInfo Info => field ??= new ExtensionInfo(this);

    public void ApplyServices(IServiceCollection services)
    {
        services.Replace(ServiceDescriptor.Scoped<IInterceptors, OrderedInterceptors>());
        Decorate<IRelationalDatabaseCreator>(services, static (provider, creator) =>
            new DatabaseCreator(provider.GetRequiredService<RelationalDatabaseCreatorDependencies>(), creator)
        );
    }

    public void Validate(IDbContextOptions options)
    {
        if (options.FindExtension<CoreOptionsExtension>() is not { InternalServiceProvider: not null, Interceptors: { } interceptors })
            return;
        if (interceptors.OfType<IDbTransactionInterceptor>().LastOrDefault() is { } last and not TransactionInterceptor)
        {
            throw new InvalidOperationException(
                $"The transaction interceptor {last.GetType().Name} would run after the commit, because UseInternalServiceProvider prevents "
                    + "HAPostgres from ordering the interceptors. Call AddInterceptors before UseHAPostgres."
            );
        }
    }

    private static void Decorate<T>(IServiceCollection services, Func<IServiceProvider, T, T> decorate)
        where T : class
    {
        ServiceDescriptor original = services.Last(static s => s.ServiceType == typeof(T));
        ObjectFactory? construct = original.ImplementationType is { } type ? ActivatorUtilities.CreateFactory(type, []) : null;
        Func<IServiceProvider, object> create = original.ImplementationFactory ?? (provider => construct!(provider, null));
        services.Replace(new(typeof(T), provider => decorate(provider, (T)create(provider)), original.Lifetime));
    }

    private sealed class ExtensionInfo(IDbContextOptionsExtension extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "using HAPostgres ";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) => other is ExtensionInfo;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) => debugInfo["HAPostgres"] = "1";
    }
}
