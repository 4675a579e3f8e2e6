using System.Collections.Concurrent;
using System.Data;
using HAPostgres.Cluster;
using Npgsql;

namespace HAPostgres.Faults.Histories;

/// <summary>Runs transactions that append to a few lists and read them, and remembers what each did.</summary>
internal sealed class ListClient : IAsyncDisposable
{
    private const string Table = "lists";

    /// <summary>At a time: few enough for clients to meet, and enough that most transactions need no second try.</summary>
    private const int Lists = 8;

    /// <summary>Items of one client; more than it can append.</summary>
    private const long Share = 1_000_000_000;

    private readonly string _name;
    private readonly int _number;
    private readonly bool _onlyReads;
    private readonly StatementClient _client;
    private readonly ConcurrentDictionary<long, List<ListOperation>> _operations = new();

    private ListClient(string connectionString, int number, bool onlyReads)
    {
        _name = $"client {number}";
        _number = number;
        _onlyReads = onlyReads;
        // Its time without an answer is not measured: it need not compete with the others for the first connection.
        ClientOptions options = new(TimeSpan.FromMilliseconds(200)) { Retry = TimeSpan.FromSeconds(1) };
        _client = StatementClient.Start(connectionString, options, Run);
    }

    /// <summary>Every transaction so far.</summary>
    public IEnumerable<ListTransaction> History =>
        _client.Ledger.Attempts.Select(a => new ListTransaction(
            $"{_name}'s {a.Id}",
            a.Outcome,
            _operations.TryGetValue(a.Id, out List<ListOperation>? operations) ? operations : []
        ));

    /// <summary>Makes the table, empty.</summary>
    public static async Task PrepareAsync(string leader)
    {
        await using NpgsqlConnection connection = new(leader);
        await connection.OpenAsync();
        await using NpgsqlCommand create = new(
            $"CREATE TABLE IF NOT EXISTS {Table} (list bigint PRIMARY KEY, items bigint[] NOT NULL); TRUNCATE {Table}",
            connection
        );
        await create.ExecuteNonQueryAsync();
    }

    /// <summary>A client of the leader, serializable.</summary>
    /// <param name="number">Its own among all clients.</param>
    public static ListClient OfLeader(string connectionString, int number) => new(connectionString, number, onlyReads: false);

    /// <summary>A client that reads from replicas, which know no isolation above repeatable read.</summary>
    /// <inheritdoc cref="OfLeader"/>
    public static ListClient OfReplicas(string connectionString, int number) => new(connectionString, number, onlyReads: true);

    public static async Task<IReadOnlyDictionary<long, IReadOnlyList<long>>> ListsAsync(string leader)
    {
        Dictionary<long, IReadOnlyList<long>> lists = [];
        await using NpgsqlConnection connection = new(leader);
        await connection.OpenAsync();
        await using NpgsqlCommand select = new($"SELECT list, items FROM {Table}", connection);
        await using NpgsqlDataReader rows = await select.ExecuteReaderAsync();
        while (await rows.ReadAsync())
            lists.Add(rows.GetInt64(0), rows.GetFieldValue<long[]>(1));
        return lists;
    }

    public Task Stop() => _client.Stop();

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private int Run(NpgsqlConnection connection, long id)
    {
        List<ListOperation> operations = _operations[id] = [];
        using NpgsqlTransaction transaction = connection.BeginTransaction(
            _onlyReads ? IsolationLevel.RepeatableRead : IsolationLevel.Serializable
        );
        for (int i = 0; i < 3; i++)
        {
            // A few at a time, so that clients meet; and new ones all the time, so that none becomes long.
            long list = ((long)Ledger.Now.TotalSeconds / 5 * Lists) + Random.Shared.Next(Lists);
            if (_onlyReads || Random.Shared.Next(2) == 0)
            {
                operations.Add(new ReadList(list, Read(connection, list)));
            }
            else
            {
                // Before it is sent: it may be committed without an answer.
                Append append = new(list, (_number * Share) + (id * 3) + i);
                operations.Add(append);
                Send(connection, append);
            }
        }
        transaction.Commit();
        return 0;
    }

    private static long[] Read(NpgsqlConnection connection, long list)
    {
        using NpgsqlCommand select = new($"SELECT items FROM {Table} WHERE list = $1", connection)
        {
            Parameters = { new() { Value = list } },
        };
        return (long[]?)select.ExecuteScalar() ?? [];
    }

    private static void Send(NpgsqlConnection connection, Append append)
    {
        using NpgsqlCommand insert = new(
            $"INSERT INTO {Table} VALUES ($1, ARRAY[$2]) ON CONFLICT (list) DO UPDATE SET items = {Table}.items || EXCLUDED.items",
            connection
        )
        {
            Parameters =
            {
                new() { Value = append.List },
                new() { Value = append.Item },
            },
        };
        insert.ExecuteNonQuery();
    }
}
