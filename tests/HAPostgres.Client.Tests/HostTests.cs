using System.Net;
using System.Net.Sockets;
using System.Transactions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Hosts that are lost while the others go on.</summary>
[Trait("Category", "LocalServer")]
public sealed class HostTests(Servers servers) : IClassFixture<Servers>
{
    [LongFact]
    public async Task What_waits_for_a_host_that_was_cut_off_goes_on_through_another()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        Relay? cut = null;

        object? answer = await shop.ReadAsync(
            async (connection, cancel) =>
            {
                if (cut is null)
                {
                    cut = servers.Hosts.Single(h => h.Port == connection.Port);
                    cut.CutOff();
                }
                return await connection.AskAsync("SELECT 42", cancel);
            },
            TestContext.Current.CancellationToken
        );

        Assert.Equal(42, answer);
        for (int i = 0; i < 20; i++)
            Assert.NotEqual(cut!.Port, await PortAsync(shop));
        cut!.Return();
        await UntilUsedAsync(shop, cut);
    }

    /// <summary>The commit has another timeout than the previous command, so Npgsql sets a socket option before it.</summary>
    [Fact]
    public async Task A_unit_of_work_is_retried_if_its_host_becomes_silent_between_two_statements()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("CREATE TABLE paused (port int)");
        Relay? cut = null;

        int port = await shop.RunAsync(
            async (connection, cancel) =>
            {
                await connection.AskAsync($"INSERT INTO paused VALUES ({connection.Port})", cancel);
                if (cut is null)
                {
                    cut = servers.Hosts.Single(h => h.Port == connection.Port);
                    await InterruptAsync(shop, cut);
                }
                return connection.Port;
            },
            TestContext.Current.CancellationToken
        );

        Assert.Equal($"{port}", servers.LeadingServer.Sql("SELECT port FROM paused", "shop"));
    }

    /// <summary>Npgsql queries the host's state with another timeout, and returns the connection to the pool if that fails.</summary>
    [Fact]
    public async Task An_idle_connection_to_a_silent_host_is_replaced_after_the_host_returns()
    {
        HAPostgresOptions options = servers.Options();
        options.ConnectionString += ";Host Recheck Seconds=1";
        await using HAPostgresDataSource shop = new(Servers.Shop, options);
        foreach (Relay _ in servers.Hosts)
            await shop.RunAsync("SELECT 1");

        await InterruptAsync(shop, servers.Hosts[0]);

        await UntilUsedAsync(shop, servers.Hosts[0]).WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        foreach (Relay _ in servers.Hosts)
            Assert.Equal(
                42,
                await shop.RunAsync(
                    static (connection, cancel) => connection.AskAsync("SELECT 42", cancel),
                    TestContext.Current.CancellationToken
                )
            );
    }

    /// <summary>As a pooler that is frozen, or waits for a leader that it alone does not find.</summary>
    [LongFact]
    public async Task A_host_that_listens_and_lets_nobody_in_is_left_out_until_it_does()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        Relay stuck = servers.Hosts[0];
        using TcpListener mute = new(IPAddress.Loopback, 0);
        mute.Start();
        stuck.Leader = ((IPEndPoint)mute.LocalEndpoint).Port;
        try
        {
            foreach (Relay _ in servers.Hosts)
                Assert.NotEqual(stuck.Port, await PortAsync(shop));

            // The login of one of those, and two by which the client looks whether the host is back.
            Task looked = HoldAsync(mute, connections: 3);
            await Poll.UntilAsync(() => IsLeftOut(shop, stuck));
            while (!looked.IsCompleted)
            {
                Assert.True(IsLeftOut(shop, stuck));
                await Task.Delay(50, TestContext.Current.CancellationToken);
            }
            await looked;
        }
        finally
        {
            stuck.Leader = servers.LeadingServer.Port;
        }
        await UntilUsedAsync(shop, stuck);
    }

    /// <summary>With a second connection in it the transaction would need a two-phase commit, which these servers refuse.</summary>
    [Fact]
    public async Task The_look_at_a_host_is_no_part_of_the_transaction_that_missed_it()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        Relay lost = servers.Hosts[0];
        lost.CutOff();

        using (TransactionScope scope = new(TransactionScopeOption.Required, TimeSpan.Zero, TransactionScopeAsyncFlowOption.Enabled))
        {
            await shop.ReadAsync(
                static (connection, cancel) => connection.AskAsync("CREATE TABLE scoped ()", cancel),
                TestContext.Current.CancellationToken
            );
            await Poll.UntilAsync(() => IsLeftOut(shop, lost));
            // The same session, although other connections now come from a data source without the lost host.
            await PortAsync(shop);
            lost.Return();
            await Poll.UntilAsync(() => !IsLeftOut(shop, lost));
            scope.Complete();
        }

        Assert.Equal("0", servers.LeadingServer.Sql("SELECT count(*) FROM scoped", "shop"));
    }

    [Fact]
    public async Task A_failover_is_degraded_and_an_outage_unhealthy()
    {
        HAPostgresOptions options = servers.Options();
        options.ConnectionString += Servers.LongTimeouts;
        await using HAPostgresDataSource shop = new(Servers.Shop with { LongestFailover = Duration.FromSeconds(1) }, options);
        ClusterHealthCheck check = new(shop) { Timeout = TimeSpan.FromMinutes(1) };
        HealthCheckContext context = new() { Registration = new("postgres", check, HealthStatus.Unhealthy, tags: null) };
        async Task<HealthStatus> Status() => (await check.CheckHealthAsync(context, TestContext.Current.CancellationToken)).Status;
        int leader = servers.LeadingServer.Port;

        Assert.Equal(HealthStatus.Healthy, await Status());
        servers.Lead(0);
        Assert.Equal(HealthStatus.Degraded, await Status());
        await Task.Delay(1100, TestContext.Current.CancellationToken);
        Assert.Equal(HealthStatus.Unhealthy, await Status());
        servers.Lead(leader);
        Assert.Equal(HealthStatus.Healthy, await Status());
    }

    [Theory]
    [InlineData("SASL authentication failed", true)]
    [InlineData("server login has been failing, cached error: database \"shop\" does not exist (server_login_retry)", true)]
    [InlineData("server login has been failing, cached error: connect failed (server_login_retry)", false)]
    public void Only_a_rejection_by_the_pooler_is_permanent(string message, bool expected) =>
        Assert.Equal(expected, Failures.IsPermanent(new PostgresException(message, "FATAL", "FATAL", "08P01")));

    /// <summary>Cuts off a host until the client has closed its connections, and waits until the client has seen it return.</summary>
    private static async Task InterruptAsync(HAPostgresDataSource shop, Relay host)
    {
        host.CutOff();
        await Poll.UntilAsync(() => IsLeftOut(shop, host));
        host.Return();
        await Poll.UntilAsync(() => !IsLeftOut(shop, host));
    }

    private static Task<int> PortAsync(HAPostgresDataSource shop) =>
        shop.ReadAsync(static (connection, _) => Task.FromResult(connection.Port), TestContext.Current.CancellationToken);

    private static bool IsLeftOut(HAPostgresDataSource shop, Relay host)
    {
        using IDisposable unenlisted = Execution.WithoutAmbientTransaction();
        using NpgsqlConnection next = shop.Pool.NewConnection();
        NpgsqlConnectionStringBuilder text = new(next.ConnectionString);
        return !text.LoadBalanceHosts && text.Host!.EndsWith($":{host.Port}", StringComparison.Ordinal);
    }

    private static async Task UntilUsedAsync(HAPostgresDataSource shop, Relay host)
    {
        while (await PortAsync(shop) != host.Port)
            await Task.Delay(50, TestContext.Current.CancellationToken);
    }

    /// <summary>Answers nothing, until so many clients have given up.</summary>
    private static async Task HoldAsync(TcpListener listener, int connections)
    {
        while (connections > 0)
        {
            using TcpClient client = await listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
            using MemoryStream login = new();
            await client.GetStream().CopyToAsync(login, TestContext.Current.CancellationToken);
            // The check of an address sends nothing.
            if (login.Length > 0)
                connections--;
        }
    }
}
