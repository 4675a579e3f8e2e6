using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>A host that drops all packets, while connections to it are in use and in Npgsql's pool. No command has a time-out.</summary>
[Trait("Category", "Tools")]
public sealed class CutOffTests(Servers servers) : IClassFixture<Servers>
{
    /// <summary>After it the connections were lost anyhow.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(1);

    /// <summary>Npgsql sends BEGIN with the first statement, and cancels nothing before that was answered.</summary>
    [Theory]
    [InlineData("before its first statement")]
    [InlineData("before its COMMIT")]
    public async Task A_unit_of_work_goes_on_through_another_host(string moment)
    {
        await using HAPostgresDataSource shop = await ConnectAsync();
        await shop.RunAsync("CREATE TABLE IF NOT EXISTS orders (moment text)");
        Relay? cut = null;

        int port = await shop.RunAsync(
                async (connection, cancel) =>
                {
                    if (moment == "before its first statement")
                        cut ??= CutOff(connection);
                    await connection.AskAsync($"INSERT INTO orders VALUES ('{moment}')", cancel);
                    cut ??= CutOff(connection);
                    return connection.Port;
                },
                TestContext.Current.CancellationToken
            )
            .WaitAsync(s_patience, TestContext.Current.CancellationToken);

        cut!.Return();
        Assert.NotEqual(cut.Port, port);
        Assert.Equal("1", servers.LeadingServer.Sql($"SELECT count(*) FROM orders WHERE moment = '{moment}'", "shop"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Entity_Framework_goes_on_through_another_host(bool isAsync)
    {
        await using HAPostgresDataSource shop = await ConnectAsync();
        await using DbContext context = new(new DbContextOptionsBuilder().UseHAPostgres(shop).OneOfMany().Options);
        Relay cut = CutOff((NpgsqlConnection)context.Database.GetDbConnection());

        IQueryable<int> question = context.Database.SqlQuery<int>($"SELECT 42 AS \"Value\"");
        int answer = await Task.Run(() => isAsync ? question.SingleAsync() : Task.FromResult(question.Single()))
            .WaitAsync(s_patience, TestContext.Current.CancellationToken);

        cut.Return();
        Assert.Equal(42, answer);
    }

    [Fact]
    public async Task A_connection_of_the_pool_breaks()
    {
        await using HAPostgresDataSource shop = await ConnectAsync();
        await using NpgsqlConnection connection = await shop.Pool.OpenConnectionAsync(TestContext.Current.CancellationToken);
        Relay cut = CutOff(connection);

        await Assert.ThrowsAsync<NpgsqlException>(() =>
            connection
                .AskAsync("SELECT 42", TestContext.Current.CancellationToken)
                .WaitAsync(s_patience, TestContext.Current.CancellationToken)
        );

        cut.Return();
    }

    /// <summary>With a connection through each host in its pool.</summary>
    private async Task<HAPostgresDataSource> ConnectAsync()
    {
        HAPostgresOptions options = servers.Options();
        options.ConnectionString += ";Command Timeout=0";
        HAPostgresDataSource shop = new(Servers.Shop, options);
        for (int i = 0; i < servers.Hosts.Length; i++)
            await shop.RunAsync("SELECT 1");
        return shop;
    }

    private Relay CutOff(NpgsqlConnection connection)
    {
        Relay host = servers.Hosts.Single(h => connection.DataSource.EndsWith($":{h.Port}", StringComparison.Ordinal));
        host.CutOff();
        return host;
    }
}
