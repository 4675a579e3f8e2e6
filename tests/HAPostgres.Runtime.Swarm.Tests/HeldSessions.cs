using System.Collections.Concurrent;
using HAPostgres.Cluster.Work;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Sessions that have run a query and stay open.</summary>
internal sealed class HeldSessions : IAsyncDisposable
{
    /// <summary>A process ID is unique only on one member.</summary>
    private const string Backend = "SELECT (pg_postmaster_start_time(), pg_backend_pid())::text";

    private readonly ConcurrentBag<Session> _sessions = [];

    /// <summary>Opens one session for each connection string, from this machine's address.</summary>
    public Task Open(IEnumerable<string> connectionStrings) =>
        Parallel.ForEachAsync(connectionStrings, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (text, cancel) =>
        {
            Session session = new(new(text));
            _sessions.Add(session);
            await session.Connection.OpenAsync(cancel);
            await session.Run(Backend);
        });

    /// <summary>Opens sessions from another machine until one is rejected.</summary>
    /// <returns>The number of sessions that were opened.</returns>
    public Task<int> OpenUntilRejected(LabClient machine, string connectionString) =>
        Task.Factory.StartNew(
            () =>
            {
                // Only this thread enters the namespace, so the connections must be opened synchronously.
                NetworkNamespace.Enter(machine.Network);
                for (int opened = 0; ; opened++)
                {
                    NpgsqlConnection connection = new(connectionString);
                    if (Record.Exception(connection.Open) is not null)
                        return opened;
                    _sessions.Add(new(connection));
                    using NpgsqlCommand query = new(Backend, connection);
                    query.ExecuteScalar();
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <summary>Runs a query in each session, and returns the distinct server processes.</summary>
    public async Task<HashSet<string>> Backends() => [.. await Task.WhenAll(_sessions.Select(static s => s.Run(Backend)))];

    public async ValueTask DisposeAsync()
    {
        foreach (Session session in _sessions)
            await session.DisposeAsync();
    }
}
