using Microsoft.EntityFrameworkCore;

namespace HAPostgres.Client.EntityFramework;

[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed class MissingMappingTests(Servers servers) : StoreTests(servers)
{
    [Theory, InlineData(false), InlineData(true)]
    public void A_type_mismatch_gets_no_advice(bool hasDetailedErrors)
    {
        using Store store = new(Options(Database).EnableDetailedErrors(hasDetailedErrors).Options);

        Exception? scalar = Record.Exception(() => store.Database.SqlQueryRaw<int>("SELECT 'a'::text").ToList());
        Exception? list = Record.Exception(() => store.Database.SqlQueryRaw<List<int>>("SELECT 'a'::text").ToList());

        Assert.All([scalar, list], error =>
        {
            Assert.IsType(hasDetailedErrors ? typeof(InvalidOperationException) : typeof(InvalidCastException), error);
            Assert.DoesNotContain("AddHAPostgres", error.ToString(), StringComparison.Ordinal);
        });
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Advice_keeps_the_type_of_the_exception(bool hasDetailedErrors)
    {
        using Store store = new(
            Options(Database, static n => n.MapEnum<DayOfWeek>("weekday")).EnableDetailedErrors(hasDetailedErrors).Options
        );
        store.Database.ExecuteSqlRaw("CREATE TYPE weekday AS ENUM ('monday')");

        Exception? error = Record.Exception(() => store.Database.SqlQueryRaw<DayOfWeek>("SELECT 'monday'::weekday").ToList());

        Assert.IsType(hasDetailedErrors ? typeof(InvalidOperationException) : typeof(InvalidCastException), error);
        Assert.Contains("AddHAPostgres", error.Message, StringComparison.Ordinal);
    }
}
