using System.Transactions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Keeps the sessions of one Npgsql data source in their ambient transactions. Npgsql 11.0.0 sends the BEGIN of such a transaction with
/// the first statement, and discards it if the connection is closed before that. The scope's later statements would commit immediately.
/// </summary>
/// <remarks>Npgsql's log events are its only notification about the connections that an application opens itself.</remarks>
internal sealed class Enlistments : ILoggerFactory
{
    [ThreadStatic]
    private static bool s_isRestoring;

    /// <summary>The enlisted sessions that have run no statement, by their process ID.</summary>
    private readonly Dictionary<int, (string Transaction, bool IsClosed)> _unused = [];

    public NpgsqlDataSource? Source { get; set; }

    /// <summary>False if the application has replaced this logger factory with its own.</summary>
    public bool IsAttached { get; private set; }

    public ILogger CreateLogger(string categoryName)
    {
        IsAttached = true;
        return categoryName switch
        {
            "Npgsql.Transaction" => new Listener(this, isAlwaysEnabled: true),
            "Npgsql.Connection" or "Npgsql.Command" => new Listener(this, isAlwaysEnabled: false),
            _ => NullLogger.Instance,
        };
    }

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() { }

    private void Note(int eventId, IReadOnlyList<KeyValuePair<string, object?>> values)
    {
        object Value(string name) => values.First(v => v.Key == name).Value!;
        int session = (int)Value("ConnectorId");
        lock (_unused)
        {
            if (eventId == NpgsqlEventId.EnlistedVolatileResourceManager)
                _unused[session] = ((string)Value("LocalTransactionIdentifier"), IsClosed: false);
            else if (eventId != NpgsqlEventId.ClosedConnection)
                _unused.Remove(session);
            else if (_unused.TryGetValue(session, out var unused))
                _unused[session] = unused with { IsClosed = true };
        }
    }

    /// <summary>Sends the discarded BEGIN on the session that the ambient transaction's next connection will get.</summary>
    private void RestoreBegin()
    {
        if (s_isRestoring || Transaction.Current is not { } transaction)
            return;
        string name = transaction.TransactionInformation.LocalIdentifier;
        lock (_unused)
        {
            if (!_unused.ContainsValue((name, true)))
                return;
        }
        s_isRestoring = true;
        try
        {
            using NpgsqlConnection connection = Source!.OpenConnection();
            lock (_unused)
            {
                if (!_unused.ContainsKey(connection.ProcessID))
                    return;
            }
            using NpgsqlCommand begin = new($"BEGIN ISOLATION LEVEL {NameOf(transaction.IsolationLevel)}", connection);
            begin.ExecuteNonQuery();
        }
        finally
        {
            s_isRestoring = false;
        }
    }

    private static string NameOf(IsolationLevel level) =>
        level switch
        {
            IsolationLevel.Serializable => "SERIALIZABLE",
            IsolationLevel.RepeatableRead or IsolationLevel.Snapshot => "REPEATABLE READ",
            IsolationLevel.ReadUncommitted => "READ UNCOMMITTED",
            _ => "READ COMMITTED",
        };

    private sealed class Listener(Enlistments owner, bool isAlwaysEnabled) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => isAlwaysEnabled || owner._unused.Count > 0;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            switch (eventId.Id)
            {
                case NpgsqlEventId.OpeningConnection:
                    owner.RestoreBegin();
                    break;
                case NpgsqlEventId.EnlistedVolatileResourceManager
                or NpgsqlEventId.CommandExecutionCompleted
                or NpgsqlEventId.ClosedConnection
                or NpgsqlEventId.CleaningUpResourceManager:
                    owner.Note(eventId.Id, (IReadOnlyList<KeyValuePair<string, object?>>)state!);
                    break;
            }
        }
    }
}
