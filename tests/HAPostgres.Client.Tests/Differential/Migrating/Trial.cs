using System.Text.RegularExpressions;
using Dapper;
using Microsoft.EntityFrameworkCore;
using Npgsql;
using Npgsql.EntityFrameworkCore.PostgreSQL.Infrastructure;

namespace HAPostgres.Client.Differential.Migrating;

/// <summary>One database that plain EF Core or the client migrates through a host that can lose a response.</summary>
internal sealed partial class Trial : IDisposable
{
    private const string Schema = """
        DROP SCHEMA IF EXISTS public, tenant CASCADE; CREATE SCHEMA public; CREATE SCHEMA tenant;
        CREATE TABLE roles ("Id" text PRIMARY KEY); CREATE TABLE admins ("Id" text PRIMARY KEY);
        DO $$ BEGIN FOR i IN 1..7 LOOP EXECUTE format('CREATE TABLE t%s (n int)', i); END LOOP; END $$
        """;

    private const string Contents = """
        SELECT string_agg(concat_ws(' ', relnamespace::regnamespace, relname, relnatts, indisvalid, CASE relkind WHEN 'r' THEN
          regexp_replace(query_to_xml('TABLE ' || c.oid::regclass, false, false, '')::text, '<[^>]*>|\s', '', 'g') END),
          '; ' ORDER BY relnamespace, relname)
        FROM pg_class c LEFT JOIN pg_index ON indexrelid = c.oid WHERE relnamespace::regnamespace::text IN ('public', 'tenant')
        """;

    private readonly Relay _host;
    private readonly NpgsqlConnection _direct;
    private readonly HAPostgresDataSource _database;
    private readonly bool _isClient;
    private int _responses;
    private string _previous = "";

    public Trial(Servers servers, bool isClient, string[][] script, MigrationLimits? limits = null, string settings = "")
    {
        (_isClient, Scripted.Script.Value) = (isClient, script);
        _host = new() { Leader = servers.LeadingServer.Port, LosesResponse = Loses };
        _direct = new($"Host=127.0.0.1:{servers.LeadingServer.Port};Username=shop;SSL Mode=Disable;Pooling=false;Application Name=holder");
        string text = $"Host=127.0.0.1:{_host.Port};Username=shop;Database=shop;SSL Mode=Disable{Servers.LongTimeouts};{settings}";
        _database = new(Servers.Shop, new() { ConnectionString = text }) { MigrationLimits = limits ?? Quick };
        _direct.Open();
        Sql(Schema);
    }

    public static MigrationLimits Quick { get; } =
        new() { ShortWait = TimeSpan.FromMilliseconds(50), Pause = TimeSpan.FromMilliseconds(20) };

    /// <summary>Receives a response and its number. The first one that it selects is lost.</summary>
    public Func<string, int, bool>? Fault { get; set; }

    public TaskCompletionSource Lost { get; private set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool Seeds { get; init; }

    public string Sql(string statement) => _direct.ExecuteScalar<string>(statement) ?? "";

    /// <summary>Restores the initial tables, and keeps the data source.</summary>
    public void Reset()
    {
        Sql(Schema);
        (Fault, _responses, Lost) = (null, 0, new(TaskCreationOptions.RunContinuationsAsynchronously));
    }

    public Scripted NewContext(Action<NpgsqlDbContextOptionsBuilder>? configure = null)
    {
        DbContextOptionsBuilder options = new DbContextOptionsBuilder().OneOfMany();
        _ = _isClient ? options.UseHAPostgres(_database, configure) : options.UseNpgsql(_database.Pool.DataSource, configure);
        if (Seeds)
            options
                .UseSeeding(static (c, _) => Scripted.Seed(c))
                .UseAsyncSeeding(static (c, _, cancel) => Task.Run(() => Scripted.Seed(c), cancel));
        return new(options.Options);
    }

    /// <param name="work">Replaces the call of <c>MigrateAsync</c>.</param>
    public Task<Exception?> MigrateAsync(Action<Scripted>? work = null, Action<NpgsqlDbContextOptionsBuilder>? configure = null) =>
        Task.Run(async () =>
        {
            await using Scripted context = NewContext(configure);
            return work is null
                ? await Record.ExceptionAsync(() => context.Database.MigrateAsync())
                : Record.Exception(() => work(context));
        });

    /// <summary>Waits for the statements whose client has disconnected.</summary>
    public async Task<string> StateAsync()
    {
        await Poll.UntilAsync(() => Sql("SELECT count(*) FROM pg_stat_activity WHERE usename = user AND state <> 'idle'") == "1");
        return Sql(Contents);
    }

    public NpgsqlConnection Hold(string statement)
    {
        NpgsqlConnection holder = new(_direct.ConnectionString);
        holder.Open();
        holder.Execute($"BEGIN; {statement}");
        return holder;
    }

    /// <summary>Locks a table until the migration has wanted it for much longer than the short wait.</summary>
    public async Task<T> BlockAsync<T>(string table, Func<Task<T>> migrate)
    {
        Task<T> running;
        await using (Hold($"LOCK {table}"))
        {
            running = migrate();
            await Poll.UntilAsync(() =>
                running.IsCompleted || Sql($"SELECT 1 FROM pg_locks WHERE NOT granted AND relation = '{table}'::regclass") == "1"
            );
            await Task.Delay(6 * Quick.ShortWait);
        }
        return await running;
    }

    public void Dispose()
    {
        _database.Dispose();
        _host.Dispose();
        _direct.Dispose();
    }

    private bool Loses(string sent)
    {
        string before = Interlocked.Exchange(ref _previous, sent);
        bool continues = !before.EndsWith(Relay.Idle, StringComparison.Ordinal) && sent.StartsWith(before, StringComparison.Ordinal);
        int number = Interlocked.Add(ref _responses, Ready().Count(continues ? sent[before.Length..] : sent));
        return Fault?.Invoke(sent, number) == true && Lost.TrySetResult();
    }

    [GeneratedRegex(@"Z\x00\x00\x00\x05[ITE]")]
    private static partial Regex Ready();
}
