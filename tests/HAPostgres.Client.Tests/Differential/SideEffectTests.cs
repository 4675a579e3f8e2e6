using System.Runtime.CompilerServices;
using Dapper;
using HAPostgres.Client.EntityFramework;
using Microsoft.EntityFrameworkCore;
using Npgsql;
using Shop = HAPostgres.Client.EntityFramework.Store;

namespace HAPostgres.Client.Differential;

/// <summary>Notifications, memory and the choice of a server, with plain EF Core and with the client.</summary>
[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed class SideEffectTests(Servers servers) : StoreTests(servers)
{
    private readonly int _standby = servers.Replica.Port;

    [Theory]
    [InlineData(false, "pg_notify('news', '')", false), InlineData(true, "pg_notify('news', '')", false)]
    [InlineData(true, "(TABLE hidden)", false), InlineData(true, "mislabeled()", true)]
    [InlineData(true, "(pg_sleep(0), random(), gen_random_uuid(), clock_timestamp(), pg_is_in_recovery(), mislabeled())", true)]
    public async Task A_query_succeeds_only_if_its_notification_is_delivered(bool isClient, string call, bool succeeds)
    {
        await using NpgsqlConnection listener = new(Direct("shop")),
            holder = new(Direct("shop"));
        await Task.WhenAll(listener.OpenAsync(Cancel), holder.OpenAsync(Cancel));
        int heard = 0;
        listener.Notification += (_, _) => heard++;
        await listener.ExecuteAsync(
            """
            CREATE VIEW hidden AS SELECT pg_notify('news', '')::text;
            CREATE FUNCTION mislabeled() RETURNS text STABLE LANGUAGE plpgsql AS 'BEGIN RETURN (TABLE hidden); END'; LISTEN news
            """
        );
        await holder.ExecuteAsync("BEGIN; LOCK orders");
        await using Shop store = NewStore(isClient);
        string sql = $"SELECT {call}::text || count(*) FROM orders WHERE 1 = {{0}}";

        Task query = store.Database.SqlQueryRaw<string>(sql, 1).ToListAsync(Cancel);
        await Poll.UntilAsync(() => Sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_locks WHERE NOT granted") == "t");
        await holder.CloseAsync();
        Exception? error = await Record.ExceptionAsync(() => query);

        Assert.True(succeeds ? error is null : error?.GetBaseException() is NpgsqlException, $"{error}");
        if (isClient && !succeeds)
        {
            Assert.Contains("volatile function", Assert.IsType<InvalidOperationException>(error).Message, StringComparison.Ordinal);
            await store.RunAsync(cancel => store.Database.SqlQueryRaw<string>(sql, 1).ToListAsync(cancel), Cancel);
        }
        await listener.ExecuteAsync("SELECT 1");
        Assert.Equal(isClient ? 1 : 0, heard);
    }

    [Theory]
    [InlineData(false, false), InlineData(true, false), InlineData(true, true)]
    public async Task Cleared_entities_and_disposed_contexts_are_released_during_an_operation(bool isClient, bool isUnit)
    {
        await using Shop store = NewStore(isClient);

        await (isUnit ? store.RunAsync(_ => WorkAsync(), Cancel) : store.Database.CreateExecutionStrategy().ExecuteAsync(WorkAsync));

        async Task WorkAsync()
        {
            WeakReference[] first = [Save(store), SaveInNewContext(isClient, static _ => { })];
            Save(store);
            await AssertReleasedAsync(first);
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_timer_that_an_operation_starts_does_not_keep_its_context(bool isClient)
    {
        Timer? timer = null;

        WeakReference context = SaveInNewContext(isClient, _ => timer = new(static _ => { }, null, TimeSpan.FromHours(1), TimeSpan.Zero));

        await AssertReleasedAsync(context);
        await timer!.DisposeAsync();
    }

    [Theory]
    [InlineData("{leader},{standby}"), InlineData("127.0.0.1:1,{leader},{standby}")]
    [InlineData("{standby},{leader};Target Session Attributes=read-write")]
    [InlineData("{standby},{leader};Target Session Attributes=prefer-primary;Load Balance Hosts=true")]
    public async Task Writes_reach_the_server_that_Npgsql_selects(string hosts)
    {
        string text = $"Username=shop;Database=shop{Servers.LongTimeouts};Host={hosts}"
            .Replace("{leader}", $"127.0.0.1:{LeaderPort}")
            .Replace("{standby}", $"127.0.0.1:{_standby}");
        await using NpgsqlConnection plain = new(text);
        await using HAPostgresDataSource client = new(Servers.Shop, new() { ConnectionString = text });

        for (int i = 0; i < 5; i++)
        {
            const string Insert = "INSERT INTO labels (\"Name\") VALUES ('a')";
            await plain.ExecuteAsync(Insert);
            foreach (var source in new System.Data.Common.DbDataSource[] { client.Pool, client.Leader, client.Pool.DataSource })
            {
                await using var write = source.CreateCommand(Insert);
                await write.ExecuteNonQueryAsync(Cancel);
            }
        }

        Assert.Equal("20", Sql("SELECT count(*) FROM labels"));
    }

    /// <summary>Each await lets the frames return that still refer to the objects.</summary>
    private static async Task AssertReleasedAsync(params WeakReference[] references)
    {
        for (int i = 0; i < 20 && Array.Exists(references, static r => r.IsAlive); i++)
        {
            await Task.Delay(100, Cancel);
            GC.Collect();
        }
        Assert.All(references, static r => Assert.Null(r.Target));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference Save(Shop store)
    {
        Label label = store.Add(new Label()).Entity;
        store.SaveChanges();
        store.ChangeTracker.Clear();
        return new(label);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference SaveInNewContext(bool isClient, Action<WeakReference> then)
    {
        using Shop store = NewStore(isClient);
        store.Database.CreateExecutionStrategy().Execute(() => then(Save(store)));
        return new(store);
    }

    private Shop NewStore(bool isClient) =>
        isClient ? NewStore() : new(new DbContextOptionsBuilder().UseNpgsql(Direct("shop")).OneOfMany().Options);
}
