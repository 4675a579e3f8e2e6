using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Xunit;

namespace HAPostgres.Client.Specification;

/// <summary>
/// These tests must fail with UseNpgsql and pass with UseHAPostgres. They show that the client is in effect in contexts that are
/// configured like those of the other suites, with an internal service provider and the same stores.
/// </summary>
public abstract class ControlSuite(SharedStoreFixtureBase<ControlSuite.Shop> fixture)
{
    [Fact]
    public async Task A_commit_records_its_outcome()
    {
        await using Shop shop = fixture.CreateContext();
        shop.Add(new Order());
        await shop.SaveChangesAsync();

        Assert.Equal(
            1L,
            await Provider.Current.AdministerAsync("""SELECT count(*) FROM hapostgres.outcome t JOIN "Orders" o ON o.xmin = t.xmin""")
        );
    }

    [Fact]
    public async Task A_query_is_retried_after_a_serialization_failure()
    {
        await Provider.Current.AdministerAsync(
            """
            CREATE SEQUENCE attempts;
            CREATE FUNCTION fail_once() RETURNS bigint LANGUAGE plpgsql AS $$
            BEGIN
                IF nextval('attempts') = 1 THEN RAISE serialization_failure; END IF;
                RETURN currval('attempts');
            END $$
            """
        );
        await using Shop shop = fixture.CreateContext();

        Assert.Equal([2L], await shop.Database.SqlQuery<long>($"SELECT fail_once()").ToListAsync());
    }

    public sealed class Shop(DbContextOptions options) : DbContext(options)
    {
        public DbSet<Order> Orders => Set<Order>();
    }

    public sealed class Order
    {
        public int Id { get; set; }
    }
}

public sealed class ControlOnOwnConnections(ControlOnOwnConnections.Setup fixture)
    : ControlSuite(fixture),
        IClassFixture<ControlOnOwnConnections.Setup>
{
    public sealed class Setup : SharedStoreFixtureBase<Shop>
    {
        protected override string StoreName => "Control";

        protected override ITestStoreFactory TestStoreFactory => Store.OwnConnections;
    }
}

public sealed class ControlOnSharedConnection(ControlOnSharedConnection.Setup fixture)
    : ControlSuite(fixture),
        IClassFixture<ControlOnSharedConnection.Setup>
{
    public sealed class Setup : SharedStoreFixtureBase<Shop>
    {
        protected override string StoreName => "Control";

        protected override ITestStoreFactory TestStoreFactory => Store.SharedConnection;
    }
}
