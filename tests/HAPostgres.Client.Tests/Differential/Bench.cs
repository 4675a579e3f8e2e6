using System.Data.Common;
using Dapper;
using Npgsql;

namespace HAPostgres.Client.Differential;

/// <summary>What happens to the hosts during one execution.</summary>
/// <param name="Down">The index of a host that refuses connections.</param>
/// <param name="LosesResponse">See <see cref="Relay.LosesResponse"/>. Only the first match is lost.</param>
/// <param name="BreaksPool">Whether the pool starts with connections that the hosts have closed, as after a failover.</param>
internal sealed record Fault(int? Down = null, Predicate<string>? LosesResponse = null, bool BreaksPool = false);

/// <summary>Executes scenarios on one server. Each execution has new hosts, new data sources and the same initial rows.</summary>
public sealed class Bench : IDisposable
{
    internal const int HostCount = 3;

    /// <summary>The rows before each execution.</summary>
    internal const string InitialRows = "shop: first=1 second=2; tenant: first=1 second=2";

    private const string Schema = """
        CREATE TYPE mood AS ENUM ('calm', 'glad');
        CREATE TABLE item (id serial PRIMARY KEY, name text NOT NULL, amount int NOT NULL DEFAULT 0 CHECK (amount >= 0));
        CREATE TABLE part (id serial PRIMARY KEY, name text NOT NULL, itemid int NOT NULL REFERENCES item DEFERRABLE INITIALLY DEFERRED);
        """;

    private const string Reset = """
        DELETE FROM part; DELETE FROM item; DROP TYPE IF EXISTS size;
        INSERT INTO item VALUES (-1, 'first', 1), (-2, 'second', 2)
        """;

    /// <summary>The lock waits for transactions that are still ending.</summary>
    private const string Rows = """
        BEGIN; LOCK item, part IN SHARE MODE;
        SELECT current_database() || ': ' || coalesce(string_agg(r, ' ' ORDER BY r), '') FROM (
            SELECT name || '=' || amount FROM item UNION ALL SELECT i.name || '/' || p.name FROM part p JOIN item i ON i.id = itemid) t (r);
        COMMIT
        """;

    private readonly Servers _servers = new();
    private readonly NpgsqlConnection[] _databases;
    private readonly Dictionary<string, Execution> _references = [];

    public Bench()
    {
        _servers.LeadingServer.Sql("ALTER ROLE shop CREATEDB; GRANT pg_monitor TO shop");
        // Only a superuser can force the drop of a database in which an autovacuum worker runs.
        _servers.LeadingServer.Sql("ALTER SYSTEM SET autovacuum = off");
        _servers.LeadingServer.Sql("SELECT pg_reload_conf()");
        _servers.LeadingServer.Sql("CREATE DATABASE tenant OWNER shop");
        _databases = [Prepare("shop"), Prepare("tenant")];
    }

    /// <summary>The execution on plain Npgsql without a fault.</summary>
    internal async Task<Execution> ReferenceAsync(Scenario scenario) =>
        _references.GetValueOrDefault(scenario.Name) ?? (_references[scenario.Name] = await PlainAsync(scenario, new()));

    internal Task<Execution> PlainAsync(Scenario scenario, Fault fault) =>
        ExecuteAsync(scenario, fault, ports => new PlainApplication(
            ConnectionString(scenario.PlainUsesOneHost ? ports[^1..] : ports, scenario.Settings)
        ));

    internal Task<Execution> ClientAsync(Scenario scenario, Fault fault) =>
        ExecuteAsync(scenario, fault, ports => new ClientApplication(ConnectionString(ports, scenario.Settings)));

    private async Task<Execution> ExecuteAsync(Scenario scenario, Fault fault, Func<int[], Application> create)
    {
        foreach (NpgsqlConnection database in _databases)
            await database.ExecuteAsync(Reset);
        await _databases[0].ExecuteAsync("DROP DATABASE IF EXISTS scratch (FORCE)");
        int lost = 0;
        bool Loses(string sent) => fault.LosesResponse?.Invoke(sent) == true && Interlocked.Exchange(ref lost, 1) == 0;
        Relay[] hosts =
        [
            .. Enumerable
                .Range(0, HostCount)
                .Select(i => new Relay(i == fault.Down ? TestPorts.Reserve() : 0)
                {
                    Leader = _servers.LeadingServer.Port,
                    LosesResponse = Loses,
                }),
        ];
        if (fault.Down is { } down)
            hosts[down].Dispose();
        Application app = create([.. hosts.Select(static h => h.Port)]);
        Exception? error = await Record.ExceptionAsync(async () =>
        {
            if (fault.BreaksPool)
                await BreakPoolAsync(app, hosts);
            await Task.Run(() => scenario.Code(app)).WaitAsync(TimeSpan.FromMinutes(2));
        });
        await app.DisposeAsync();
        foreach (Relay host in hosts)
            host.Dispose();
        string rows = string.Join("; ", _databases.Select(static d => d.ExecuteScalar<string>(Rows)));
        return new(new(error is null ? app.Result?.ToString() : null, KindOf(error), rows), app.Runs, error);
    }

    private static async Task BreakPoolAsync(Application app, Relay[] hosts)
    {
        for (int i = 0; i < HostCount; i++)
        {
            await using DbConnection connection = await app.Pool.OpenConnectionAsync();
        }
        foreach (Relay host in hosts)
            host.Leader = host.Leader;
    }

    /// <summary>What a catch clause can distinguish: the type, and the SQLSTATE or timeout that caused the exception.</summary>
    private static string? KindOf(Exception? error)
    {
        string? kind = error is OperationCanceledException ? nameof(OperationCanceledException) : error?.GetType().Name;
        return error?.GetBaseException() switch
        {
            _ when error is OperationCanceledException => kind,
            PostgresException cause => $"{kind} {cause.SqlState}",
            TimeoutException => $"{kind} timeout",
            _ => kind,
        };
    }

    private static string ConnectionString(IEnumerable<int> ports, string settings) =>
        $"Host={string.Join(',', ports.Select(static p => $"127.0.0.1:{p}"))};Username=shop;Database=shop;SSL Mode=Disable"
        + $"{Servers.LongTimeouts};{settings}";

    private NpgsqlConnection Prepare(string database)
    {
        NpgsqlConnection connection = new(ConnectionString([_servers.LeadingServer.Port], $"Database={database};Pooling=false"));
        connection.Open();
        connection.Execute(Schema);
        return connection;
    }

    public void Dispose()
    {
        foreach (NpgsqlConnection database in _databases)
            database.Dispose();
        _servers.Dispose();
    }
}
