using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace HAPostgres.Client.Specification;

public class InterceptionSetup : InterceptionTestBase.InterceptionFixtureBase
{
    protected override string StoreName => "Interception";

    protected override ITestStoreFactory TestStoreFactory => Store.OwnConnections;

    protected override bool ShouldSubscribeToDiagnosticListener => true;

    protected override IServiceCollection InjectInterceptors(
        IServiceCollection serviceCollection,
        IEnumerable<IInterceptor> injectedInterceptors
    ) => base.InjectInterceptors(TestStoreFactory.AddProviderServices(serviceCollection), injectedInterceptors);
}

public sealed class TransactionInterception(TransactionInterception.Setup fixture)
    : TransactionInterceptionTestBase(fixture),
        IClassFixture<TransactionInterception.Setup>
{
    public sealed class Setup : InterceptionSetup
    {
        protected override ITestStoreFactory TestStoreFactory => Store.SharedConnection;
    }
}

/// <summary>The tests of UseTransaction need an open connection, and fail here in both runs.</summary>
public sealed class TransactionInterceptionOnOwnConnections(InterceptionSetup fixture)
    : TransactionInterceptionTestBase(fixture),
        IClassFixture<InterceptionSetup>;

public sealed class CommandInterception(InterceptionSetup fixture) : CommandInterceptionTestBase(fixture), IClassFixture<InterceptionSetup>;

public sealed class SaveChangesInterception(InterceptionSetup fixture)
    : SaveChangesInterceptionTestBase(fixture),
        IClassFixture<InterceptionSetup>;

public sealed class QueryExpressionInterception(InterceptionSetup fixture)
    : QueryExpressionInterceptionTestBase(fixture),
        IClassFixture<InterceptionSetup>;

public sealed class ConnectionInterception(InterceptionSetup fixture)
    : ConnectionInterceptionTestBase(fixture),
        IClassFixture<InterceptionSetup>
{
    private static readonly Provider s_missingDatabase = Provider.Current.ForDatabase("missing");

    protected override DbContextOptionsBuilder ConfigureProvider(DbContextOptionsBuilder optionsBuilder) =>
        Provider.Current.Configure(optionsBuilder);

    protected override BadUniverseContext CreateBadUniverse(DbContextOptionsBuilder optionsBuilder) =>
        new(s_missingDatabase.Configure(optionsBuilder).Options);
}

public sealed class MaterializationInterception(NonSharedFixture fixture)
    : MaterializationInterceptionTestBase<MaterializationInterception.Library>(fixture)
{
    protected override ITestStoreFactory NonSharedTestStoreFactory => Store.OwnConnections;

    public sealed class Library(DbContextOptions options) : LibraryContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            base.OnModelCreating(modelBuilder);
            modelBuilder.Entity<TestEntity30244>().OwnsMany(static e => e.Settings);
        }
    }
}
