using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Microsoft.Extensions.DependencyInjection;

namespace HAPostgres.Client.Specification;

/// <summary>The schema public of the run's database, which is created again for each fixture.</summary>
internal sealed class Store(string name, bool sharesConnection)
    : RelationalTestStore(name, shared: false, Provider.Current.CreateConnection())
{
    /// <summary>Each context creates, opens and closes its own connection, as in most applications.</summary>
    public static ITestStoreFactory OwnConnections { get; } = new Factory(sharesConnection: false);

    /// <summary>All contexts use one open connection, for suites that pass a transaction from one context to another.</summary>
    public static ITestStoreFactory SharedConnection { get; } = new Factory(sharesConnection: true);

    public override DbContextOptionsBuilder AddProviderOptions(DbContextOptionsBuilder builder)
    {
        Provider.Current.Configure(builder);
        // This replaces only the connection. ControlSuite checks that the client remains in effect.
        return sharesConnection ? builder.UseNpgsql(Connection) : builder;
    }

    public override async Task CleanAsync(DbContext context, bool createTables = true)
    {
        // Ends a transaction that a failed test left open.
        await Connection.CloseAsync();
        await Provider.Current.AdministerAsync("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
        if (createTables)
            await context.Database.EnsureCreatedAsync();
    }

    private sealed class Factory(bool sharesConnection) : RelationalTestStoreFactory
    {
        public override TestStore Create(string storeName) => new Store(storeName, sharesConnection);

        public override TestStore GetOrCreate(string storeName) => Create(storeName);

        public override IServiceCollection AddProviderServices(IServiceCollection serviceCollection) =>
            Provider.Current.AddServices(serviceCollection);
    }
}
