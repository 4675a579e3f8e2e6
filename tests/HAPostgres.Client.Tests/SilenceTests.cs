using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Which kinds of silence make the client leave a host. Npgsql's own timeouts are longer than the tests wait.</summary>
[Trait("Category", "LocalServer")]
public sealed class SilenceTests(Servers servers) : IClassFixture<Servers>, IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(1);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, InlineData(true), InlineData(false)]
    public async Task An_open_that_waits_for_a_lost_host_continues_through_another(bool isAsync)
    {
        await using HAPostgresDataSource shop = Connect(";Load Balance Hosts=false");
        servers.Hosts[0].CutOff();

        await using NpgsqlConnection connection = await Task.Run(async () =>
                isAsync ? await shop.Pool.OpenConnectionAsync(Cancel) : shop.Pool.OpenConnection()
            )
            .WaitAsync(s_patience, Cancel);

        Assert.Equal(servers.Hosts[1].Port, connection.Port);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_context_that_keeps_its_connection_object_does_not_wait_for_a_lost_host(bool isAsync)
    {
        await using HAPostgresDataSource shop = Connect();
        await using DbContext context = new(new DbContextOptionsBuilder().UseHAPostgres(shop).OneOfMany().Options);
        IQueryable<int> query = context.Database.SqlQuery<int>($"SELECT 42 AS \"Value\"");
        servers.Hosts[0].CutOff();

        for (int i = 0; i < 4; i++)
            Assert.Equal(
                42,
                await Task.Run(() => isAsync ? query.SingleAsync() : Task.FromResult(query.Single())).WaitAsync(s_patience, Cancel)
            );
    }

    [Fact]
    public async Task A_synchronous_open_uses_the_synchronous_callbacks_of_the_application()
    {
        bool isInitialized = false;
        await using HAPostgresDataSource shop = new(Servers.Shop, servers.Options(), configure: npgsql =>
            npgsql.UsePhysicalConnectionInitializer(_ => isInitialized = true, static _ => throw new NotSupportedException())
        );

        shop.Pool.OpenConnection().Dispose();

        Assert.True(isInitialized);
    }

    /// <summary>Without keepalives, the idle socket has nothing unacknowledged.</summary>
    [Fact]
    public async Task All_connections_to_a_lost_host_are_closed_together()
    {
        await using HAPostgresDataSource shop = Connect(";Load Balance Hosts=false;TCP Keepalive=false");
        await using NpgsqlConnection busy = await shop.Pool.OpenConnectionAsync(Cancel),
            idle = await shop.Pool.OpenConnectionAsync(Cancel);
        Task waiting = idle.WaitAsync(Cancel);
        servers.Hosts[0].CutOff();

        await Assert.ThrowsAsync<NpgsqlException>(() => busy.AskAsync("SELECT 42", Cancel).WaitAsync(s_patience, Cancel));
        await Assert.ThrowsAsync<NpgsqlException>(() => waiting.WaitAsync(s_patience, Cancel));
    }

    [Fact]
    public async Task A_silent_connection_to_a_responding_host_is_closed_alone()
    {
        await using HAPostgresDataSource shop = Connect(";Load Balance Hosts=false");
        await using NpgsqlConnection dropped = await shop.Pool.OpenConnectionAsync(Cancel);
        servers.Hosts[0].CutOffSessions();
        await using NpgsqlConnection other = await shop.Pool.OpenConnectionAsync(Cancel);

        await Assert.ThrowsAsync<NpgsqlException>(() => dropped.AskAsync("SELECT 42", Cancel).WaitAsync(s_patience, Cancel));

        Assert.Equal((servers.Hosts[0].Port, 42), (other.Port, await other.AskAsync("SELECT 42", Cancel)));
    }

    /// <summary>As with packet loss, the connection is silent for longer than the limit while the host responds.</summary>
    [Fact]
    public async Task A_connection_survives_lost_retransmissions()
    {
        await using HAPostgresDataSource shop = Connect(";Load Balance Hosts=false");
        await using NpgsqlConnection connection = await shop.Pool.OpenConnectionAsync(Cancel);
        servers.Hosts[0].CutOffSessions();

        Task<object?> answer = connection.AskAsync("SELECT 42", Cancel);
        Thread.Sleep(2500);
        servers.Hosts[0].Return();

        Assert.Equal(42, await answer);
    }

    /// <summary>The stall starts just before a keepalive, when the socket has already been silent for most of a second.</summary>
    [Fact]
    public async Task A_long_query_survives_a_network_stall_of_one_second()
    {
        await using HAPostgresDataSource shop = Connect(";Load Balance Hosts=false");
        await using NpgsqlConnection connection = await shop.Pool.OpenConnectionAsync(Cancel);

        Task<object?> answer = connection.AskAsync("SELECT 42 FROM pg_sleep(4)", Cancel);
        Thread.Sleep(750);
        servers.Hosts[0].CutOff();
        Thread.Sleep(1000);
        servers.Hosts[0].Return();

        Assert.Equal(42, await answer);
    }

    [Fact]
    public async Task A_host_that_only_ignores_new_connections_keeps_the_existing_ones()
    {
        await using HAPostgresDataSource shop = Connect(";Load Balance Hosts=false");
        await using NpgsqlConnection first = await shop.Pool.OpenConnectionAsync(Cancel);
        servers.Hosts[0].CutOffListener();

        await using NpgsqlConnection second = await shop.Pool.OpenConnectionAsync(Cancel).AsTask().WaitAsync(s_patience, Cancel);

        Assert.Equal((servers.Hosts[1].Port, 42), (second.Port, await first.AskAsync("SELECT 42", Cancel)));
    }

    [Theory, InlineData(PostgresErrorCodes.AdminShutdown, true), InlineData(PostgresErrorCodes.TooManyConnections, false)]
    public async Task Only_the_pauses_during_a_failover_stay_short(string code, bool areShort)
    {
        await using HAPostgresDataSource shop = Connect();
        Retries retries = shop.NewRetries();

        TimeSpan? longest = Enumerable.Range(0, 10).Max(_ => retries.Next(new PostgresException("", "FATAL", "FATAL", code)));

        Assert.Equal(areShort, longest < TimeSpan.FromMilliseconds(250));
    }

    private HAPostgresDataSource Connect(string settings = "")
    {
        HAPostgresOptions options = servers.Options();
        options.ConnectionString += $";Timeout=600;Command Timeout=0{settings}";
        return new(Servers.Shop, options);
    }

    public void Dispose() => servers.Hosts[0].Return();
}
