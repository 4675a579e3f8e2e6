using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;
using Npgsql.EntityFrameworkCore.PostgreSQL.Infrastructure;

namespace HAPostgres.Client.EntityFramework;

[CollectionDefinition(nameof(StoreTests))]
public sealed class StoreServers : ICollectionFixture<Servers>;

/// <summary>Gives each test empty tables, and three hosts that can lose a response.</summary>
public abstract class StoreTests : IDisposable
{
    private readonly Servers _servers;
    private string? _losesAfter;

    protected StoreTests(Servers servers)
    {
        _servers = servers;
        Hosts = [.. Enumerable.Range(0, 3).Select(_ => new Relay(TestPorts.Reserve()) { Leader = LeaderPort, LosesResponse = Loses })];
        Database = Connect();
        using Store store = new(new DbContextOptionsBuilder().UseNpgsql(Direct("shop")).OneOfMany().Options);
        store.Database.ExecuteSqlRaw("DROP SCHEMA public CASCADE; CREATE SCHEMA public; " + store.Database.GenerateCreateScript());
    }

    private protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private protected Relay[] Hosts { get; }

    private protected HAPostgresDataSource Database { get; }

    private protected int LeaderPort => _servers.LeadingServer.Port;

    /// <summary>Whether the response that <see cref="LoseResponse"/> selected has been lost.</summary>
    private protected bool HasLost => _losesAfter is null;

    private protected string Through(string database) =>
        $"Host={string.Join(',', Hosts.Select(static h => $"127.0.0.1:{h.Port}"))};Username=shop;Database={database};SSL Mode=Disable";

    private protected string Direct(string database) => $"Host=127.0.0.1:{LeaderPort};Username=shop;Database={database};Pooling=false";

    private protected HAPostgresDataSource Connect(string more = "", Action<NpgsqlDataSourceBuilder>? configure = null) =>
        new(
            Servers.Shop,
            new()
            {
                ConnectionString = Through("shop") + Servers.LongTimeouts + ";Load Balance Hosts=true" + more,
                MaxWait = TimeSpan.FromMinutes(1),
            },
            null,
            configure
        );

    private protected static DbContextOptionsBuilder Options(
        HAPostgresDataSource database,
        Action<NpgsqlDbContextOptionsBuilder>? configure = null
    ) => new DbContextOptionsBuilder().UseHAPostgres(database, configure).OneOfMany();

    private protected Store NewStore(params IInterceptor[] interceptors) => new(Options(Database).AddInterceptors(interceptors).Options);

    private protected string Sql(string statement, string database = "shop") => _servers.LeadingServer.Sql(statement, database);

    private protected string Names(string table = "orders", string database = "shop") =>
        Sql($"""SELECT string_agg("Name", ',' ORDER BY "Name") FROM {table}""", database);

    private protected void WaitForReplica() => _servers.LeadingServer.WaitForReplica();

    private protected void Seed(params string[] names)
    {
        using Store store = NewStore();
        store.AddRange(names.Select(static name => new Order { Name = name }));
        store.SaveChanges();
    }

    /// <summary>Closes all connections, and routes new ones to the port. With 0, no host accepts a login.</summary>
    private protected void Cut(int? port = null)
    {
        foreach (Relay host in Hosts)
            host.Leader = port ?? LeaderPort;
    }

    /// <summary>Loses the next response that contains the text and ends a transaction.</summary>
    private protected void LoseResponse(string text = "COMMIT") => _losesAfter = text;

    private bool Loses(string sent)
    {
        if (
            _losesAfter is not { } text
            || !sent.EndsWith(Relay.Idle, StringComparison.Ordinal)
            || !sent.Contains(text, StringComparison.Ordinal)
        )
            return false;
        _losesAfter = null;
        return true;
    }

    /// <summary>Starts the operation while no host accepts a login, and ends the outage while the operation is still waiting.</summary>
    private protected async Task DuringOutageAsync(Action operation)
    {
        Cut(0);
        var running = Task.Run(operation, Cancel);
        await Task.WhenAny(running, Task.Delay(300, Cancel));
        Cut();
        await running;
    }

    public virtual void Dispose()
    {
        Database.Dispose();
        foreach (Relay host in Hosts)
            host.Dispose();
        GC.SuppressFinalize(this);
    }
}
