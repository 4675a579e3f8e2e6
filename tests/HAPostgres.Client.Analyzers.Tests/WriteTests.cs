using Xunit;

namespace HAPostgres.Client.Analyzers;

/// <summary>Writes where only reads belong.</summary>
public sealed class WriteTests
{
    [Theory]
    [InlineData("INSERT INTO orders DEFAULT VALUES")]
    [InlineData("WITH old AS (DELETE FROM orders RETURNING id) SELECT * FROM old")]
    [InlineData("WITH new AS (SELECT 1) UPDATE orders SET item = ''")]
    [InlineData("TRUNCATE orders")]
    [InlineData("CREATE TEMP TABLE t (id int) ON COMMIT DROP")]
    public void A_replica_writes_nothing(string sql)
    {
        Assert.Equal("HAPG5501", Assert.Single(Application.Check($"shop.Replicas.CreateCommand(\"{sql}\");", "session")).Id);
        Assert.Equal(
            "HAPG5501",
            Assert
                .Single(
                    Application.Check(
                        "new NpgsqlConnection(Orders.Endpoints.Replicas.UnverifiedConnectionString(\"a\", \"b\", "
                            + $"\"\")).Execute(\"{sql}\");"
                    )
                )
                .Id
        );
    }

    [Theory]
    [InlineData("SELECT * FROM orders FOR UPDATE")]
    [InlineData("WITH a AS (SELECT 1) SELECT (update), \\\"delete\\\" FROM a")]
    [InlineData("EXPLAIN DELETE FROM orders")]
    [InlineData("COPY (SELECT * FROM orders) TO STDOUT")]
    [InlineData("SHOW ALL")]
    [InlineData("ALTER SYSTEM SET log_statement = 'all'")]
    public void A_read_is_no_write(string sql) => Assert.Empty(Application.Check($"shop.Replicas.CreateCommand(\"{sql}\");"));

    [Fact]
    public void Entity_Framework_saves_nothing_on_a_replica()
    {
        const string Save = "context.Orders.Add(new()); await context.SaveChangesAsync();";

        Assert.Equal(
            "HAPG5501",
            Assert.Single(Application.Check($"builder.Services.AddDbContext<Shop>(o => o.UseNpgsql(shop.Replicas)); {Save}")).Id
        );
        Assert.Empty(Application.Check($"builder.Services.AddDbContext<Shop>((s, o) => o.UseHAPostgres(s)); {Save}"));
        Assert.Empty(Application.Check(Save));
    }

    [Fact]
    public void ReadAsync_may_fill_a_temporary_table() =>
        Assert.Empty(
            Application.Check(
                """
                await shop.ReadAsync(async (connection, cancel) =>
                {
                    await connection.ExecuteAsync("CREATE TEMP TABLE picked (id bigint)");
                    return await connection.ExecuteAsync("INSERT INTO picked SELECT id FROM orders");
                });
                """,
                "session"
            )
        );
}
