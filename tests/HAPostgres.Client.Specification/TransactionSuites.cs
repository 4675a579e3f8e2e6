using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Npgsql.EntityFrameworkCore.PostgreSQL.Infrastructure;

namespace HAPostgres.Client.Specification;

public abstract class TransactionSuite<TFixture>(TFixture fixture) : TransactionTestBase<TFixture>(fixture)
    where TFixture : TransactionTestBase<TFixture>.TransactionFixtureBase, new()
{
    protected override bool SnapshotSupported => true;

    protected override bool AmbientTransactionsSupported => true;

    protected override bool DirtyReadsOccur => false;

    protected override DbContext CreateContextWithConnectionString() =>
        new(Fixture.AddOptions(Provider.Current.Configure(new())).UseInternalServiceProvider(Fixture.ServiceProvider).Options);
}

public sealed class Transaction(Transaction.Setup fixture) : TransactionSuite<Transaction.Setup>(fixture)
{
    public sealed class Setup : TransactionFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.SharedConnection;

        /// <summary>PostgreSQL runs a batch atomically, but the tests without a transaction expect a partial result.</summary>
        public override DbContextOptionsBuilder AddOptions(DbContextOptionsBuilder builder)
        {
            new NpgsqlDbContextOptionsBuilder(builder).MaxBatchSize(1);
            return base.AddOptions(builder);
        }
    }
}

/// <summary>The same tests as most applications would run them. Those that need the store's connection fail in both runs.</summary>
public sealed class TransactionOnOwnConnections(TransactionOnOwnConnections.Setup fixture)
    : TransactionSuite<TransactionOnOwnConnections.Setup>(fixture)
{
    public sealed class Setup : TransactionFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.OwnConnections;
    }
}
