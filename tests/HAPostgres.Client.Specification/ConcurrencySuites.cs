using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Microsoft.Extensions.DependencyInjection;

namespace HAPostgres.Client.Specification;

/// <summary>Npgsql maps a row version of type uint to the system column xmin.</summary>
public sealed class OptimisticConcurrency(OptimisticConcurrency.Setup fixture)
    : OptimisticConcurrencyRelationalTestBase<OptimisticConcurrency.Setup, uint>(fixture)
{
    protected override void UseTransaction(DatabaseFacade facade, IDbContextTransaction transaction) =>
        facade.UseTransaction(transaction.GetDbTransaction());

    public sealed class Setup : F1RelationalFixture<uint>
    {
        public override TestHelpers TestHelpers { get; } = new Helpers();

        protected override ITestStoreFactory TestStoreFactory => Store.SharedConnection;
    }

    private sealed class Helpers : RelationalTestHelpers
    {
        public override IServiceCollection AddProviderServices(IServiceCollection services) => Provider.Current.AddServices(services);

        public override DbContextOptionsBuilder UseProviderOptions(DbContextOptionsBuilder optionsBuilder) =>
            Provider.Current.Configure(optionsBuilder);
    }
}

public sealed class ConcurrencyDetectorEnabled(ConcurrencyDetectorEnabled.Setup fixture)
    : ConcurrencyDetectorEnabledRelationalTestBase<ConcurrencyDetectorEnabled.Setup>(fixture)
{
    public sealed class Setup : ConcurrencyDetectorFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.OwnConnections;
    }
}

public sealed class ConcurrencyDetectorDisabled(ConcurrencyDetectorDisabled.Setup fixture)
    : ConcurrencyDetectorDisabledRelationalTestBase<ConcurrencyDetectorDisabled.Setup>(fixture)
{
    public sealed class Setup : ConcurrencyDetectorFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.OwnConnections;

        public override DbContextOptionsBuilder AddOptions(DbContextOptionsBuilder builder) =>
            base.AddOptions(builder).EnableThreadSafetyChecks(false);
    }
}
