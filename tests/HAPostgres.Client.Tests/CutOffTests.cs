using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>A host that drops all packets, while connections to it are in use and in Npgsql's pool. No command has a time-out.</summary>
[Trait("Category", "LocalServer")]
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
        Relay cut = servers.Hosts[0];
        cut.CutOff();

        IQueryable<int> question = context.Database.SqlQuery<int>($"SELECT 42 AS \"Value\"");
        List<int> answers = [];
        foreach (Relay _ in servers.Hosts)
            answers.Add(
                await Task.Run(() => isAsync ? question.SingleAsync() : Task.FromResult(question.Single()))
                    .WaitAsync(s_patience, TestContext.Current.CancellationToken)
            );

        cut.Return();
        Assert.All(answers, static answer => Assert.Equal(42, answer));
    }

    /// <summary>The receive window closes, and Linux then probes it at growing intervals that exceed the limit.</summary>
    [LongFact]
    public async Task A_large_write_that_the_server_reads_late_is_not_interrupted()
    {
        HAPostgresOptions options = servers.Options(maxWait: TimeSpan.Zero);
        options.ConnectionString += $"{Servers.LongTimeouts};Command Timeout=120";
        options.SilenceTimeout = TimeSpan.FromSeconds(1.5);
        await using HAPostgresDataSource shop = new(Servers.Shop, options);

        object? length = await shop.RunAsync(
            static async (connection, cancel) =>
            {
                await using NpgsqlBatch batch = new(connection)
                {
                    BatchCommands =
                    {
                        new("DO $$ BEGIN PERFORM pg_sleep(12); END $$"),
                        new("SELECT length($1)") { Parameters = { new() { Value = new byte[64_000_000] } } },
                    },
                };
                return await batch.ExecuteScalarAsync(cancel);
            },
            TestContext.Current.CancellationToken
        );

        Assert.Equal(64_000_000, length);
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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_write_that_fills_the_send_buffer_fails(bool isAsync)
    {
        await using HAPostgresDataSource shop = await ConnectAsync();
        await using NpgsqlConnection connection = await shop.Pool.OpenConnectionAsync(TestContext.Current.CancellationToken);
        await using NpgsqlCommand command = new("SELECT length($1)", connection)
        {
            Parameters = { new() { Value = new byte[64_000_000] } },
        };
        Relay cut = CutOff(connection);

        await Assert.ThrowsAsync<NpgsqlException>(() =>
            Task.Run(() => command.ScalarAsync(isAsync, CancellationToken.None))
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
        Relay host = servers.Hosts.Single(h => h.Port == connection.Port);
        host.CutOff();
        return host;
    }
}
