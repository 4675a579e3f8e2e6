using Hangfire;
using Hangfire.PostgreSql;
using Hangfire.States;
using Hangfire.Storage;
using Marten;
using Marten.Services;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Libraries that receive their connections from the services of <c>AddHAPostgres</c>.</summary>
[Trait("Category", "LocalServer")]
public sealed class LibraryTests(Servers servers) : IClassFixture<Servers>, IDisposable
{
    private readonly Relay[] _hosts =
    [
        .. Enumerable.Range(0, 3).Select(_ => new Relay(TestPorts.Reserve()) { Leader = servers.LeadingServer.Port }),
    ];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, InlineData(false), InlineData(true)]
    public async Task Marten_stores_documents_and_events(bool oneHostIsDown)
    {
        await using ServiceProvider services = Services(oneHostIsDown, AddMarten);
        IDocumentStore store = services.GetRequiredService<IDocumentStore>();

        foreach (Order order in _hosts.Select(static h => new Order(Guid.NewGuid(), h.Port)))
        {
            await using IDocumentSession session = store.LightweightSession();
            session.Store(order);
            session.Events.StartStream(order.Id, new Placed(order.Amount));
            await session.SaveChangesAsync(Cancel);

            await using IQuerySession query = store.QuerySession();
            Assert.Equal(order, await query.LoadAsync<Order>(order.Id, Cancel));
            Assert.Single(await query.Events.FetchStreamAsync(order.Id, token: Cancel));
        }
    }

    [LongTheory]
    [InlineData(false, nameof(Loss.None))]
    [InlineData(true, nameof(Loss.None))]
    [InlineData(false, nameof(Loss.Answer))]
    [InlineData(false, nameof(Loss.Request))]
    public async Task A_Marten_session_in_RunAsync_commits_exactly_once(bool oneHostIsDown, string lost)
    {
        await using ServiceProvider services = Services(oneHostIsDown, AddMarten);
        IDocumentStore store = services.GetRequiredService<IDocumentStore>();
        HAPostgresDataSource shop = services.GetRequiredService<HAPostgresDataSource>();
        await store.Storage.ApplyAllConfiguredChangesToDatabaseAsync();
        await shop.RunAsync(static (_, _) => Task.CompletedTask, Cancel);
        var stream = Guid.NewGuid();
        Loss loss = Enum.Parse<Loss>(lost);

        await shop.RunAsync(
            async (_, transaction, cancel) =>
            {
                Loss next = _hosts.Any(static h => h.Lost > 0) ? Loss.None : loss;
                Array.ForEach(_hosts, host => host.Next = host.Port == transaction.Connection!.Port ? next : Loss.None);
                await using IDocumentSession session = store.LightweightSession(SessionOptions.ForTransaction(transaction));
                session.Events.Append(stream, new Placed(1));
                await session.SaveChangesAsync(cancel);
            },
            Cancel
        );

        await using IQuerySession query = store.QuerySession();
        Assert.Single(await query.Events.FetchStreamAsync(stream, token: Cancel));
        Assert.Equal(loss == Loss.None ? 0 : 1, _hosts.Sum(static h => h.Lost));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Hangfire_runs_jobs(bool oneHostIsDown)
    {
        await using ServiceProvider services = Services(oneHostIsDown);
        PostgreSqlStorage storage = new(new HangfireConnections(services.GetRequiredService<HAPostgresDataSource>()), new());
        BackgroundJobClient client = new(storage) { RetryAttempts = 0 };

        string[] jobs = [.. _hosts.Select(_ => client.Enqueue(() => Console.Write("")))];

        using BackgroundJobServer server = new(new() { WorkerCount = 1 }, storage);
        using IStorageConnection connection = storage.GetConnection();
        servers.LeadingServer.Until("SELECT count(*) FROM hangfire.jobqueue", "0", "shop");
        Assert.All(jobs, job => Assert.Equal(SucceededState.StateName, connection.GetStateData(job).Name));
    }

    [Fact]
    public void A_data_source_of_the_application_is_never_replaced_silently()
    {
        IServiceCollection own = new ServiceCollection().AddNpgsqlDataSource("Host=other");
        using ServiceProvider addedBefore = own.AddHAPostgres(Servers.Shop, new ConfigurationManager()).BuildServiceProvider();
        using ServiceProvider addedAfter = Services(oneHostIsDown: false, static services => services.AddNpgsqlDataSource("Host=other"));

        Assert.Equal("Host=other", addedBefore.GetRequiredService<NpgsqlDataSource>().ConnectionString);
        var error = Assert.Throws<InvalidOperationException>(addedAfter.GetRequiredService<NpgsqlDataSource>);
        Assert.Contains("Call AddNpgsqlDataSource first", error.Message, StringComparison.Ordinal);
    }

    private static void AddMarten(IServiceCollection services) =>
        services.AddMarten(static options => options.Events.AddEventType<Placed>()).UseNpgsqlDataSource();

    private ServiceProvider Services(bool oneHostIsDown, Action<IServiceCollection>? add = null)
    {
        if (oneHostIsDown)
            _hosts[0].Dispose();
        ConfigurationManager configuration = new()
        {
            ["HAPostgres:orders:ConnectionString"] =
                $"Host={string.Join(',', _hosts.Select(static h => $"127.0.0.1:{h.Port}"))};Username=shop;Database=shop;SSL Mode=Disable",
        };
        IServiceCollection services = new ServiceCollection().AddLogging().AddHAPostgres(Servers.Shop, configuration);
        add?.Invoke(services);
        return services.BuildServiceProvider();
    }

    public void Dispose() => Array.ForEach(_hosts, static host => host.Dispose());

    public sealed record Order(Guid Id, int Amount);

    public sealed record Placed(int Amount);

    private sealed class HangfireConnections(HAPostgresDataSource database) : IConnectionFactory
    {
        public NpgsqlConnection GetOrCreateConnection() => database.Leader.OpenConnection();
    }
}
