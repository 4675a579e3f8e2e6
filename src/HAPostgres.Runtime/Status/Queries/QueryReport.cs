using System.Text.Json;
using System.Text.Json.Serialization;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using Npgsql;

namespace HAPostgres.Runtime.Status.Queries;

/// <summary>The statements and sessions of the leader.</summary>
/// <param name="Statements">Null if they could not be read. <paramref name="Gaps"/> then has the reason.</param>
/// <param name="Blocking">Each blocking session, followed by the sessions that wait for it.</param>
internal sealed record QueryReport(Statement[]? Statements, IReadOnlyList<Session> Blocking, Session? OldestTransaction, string[] Gaps)
{
    /// <summary>Process 0 stands for a prepared transaction, as in pg_blocking_pids.</summary>
    private const string SessionQuery = """
        SELECT pid, datname AS database, usename AS role, application_name AS application, coalesce(state, backend_type) AS state,
          extract(epoch FROM clock_timestamp() - xact_start) AS transactionSeconds, '' AS query,
          encode(substr(textsend(coalesce(query, '')), 1, 1000), 'base64') AS bytes,
          (SELECT pg_encoding_to_char(encoding) FROM pg_database WHERE oid = datid) AS encoding,
          CASE WHEN wait_event_type = 'Lock' THEN pg_blocking_pids(pid) ELSE '{}' END AS blockedBy
        FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND leader_pid IS NULL
        UNION ALL
        SELECT 0, database, owner, '', 'prepared', extract(epoch FROM clock_timestamp() - prepared), '', '', NULL, '{}'
        FROM pg_prepared_xacts
        """;

    /// <summary>Omits the cluster's own monitoring and management.</summary>
    private static string StatementQuery(bool withText) =>
        $"""
            SELECT datname AS database, rolname AS role, calls, rows, total_exec_time AS totalMilliseconds,
              mean_exec_time AS meanMilliseconds, left(coalesce(query, ''), 1000) AS query
            FROM public.pg_stat_statements({withText}) JOIN pg_database d ON d.oid = dbid JOIN pg_roles r ON r.oid = userid
            WHERE toplevel AND rolname <> current_user AND datname <> current_database() AND NOT (rolsuper AND datname = 'postgres')
            ORDER BY total_exec_time DESC LIMIT 10
            """;

    /// <summary>Bypasses the poolers, which may be exhausted or paused.</summary>
    public static async Task<QueryReport> ReadAsync(CommandContext context, CancellationToken cancel)
    {
        Database database = new(context) { ConnectLimit = ScaledLimit.Response(TimeSpan.FromSeconds(5)) };
        List<string> failures = [];
        foreach (SwarmNode host in await context.ReadyNodesAsync(ServiceNames.HAProxy, cancel))
        {
            try
            {
                await using NpgsqlConnection connection = await database.OpenAsync(
                    host.Address,
                    context.Topology.HAProxy.PrimaryPort,
                    cancel
                );
                return await ReadAsync(connection, context.Topology.Postgres, cancel);
            }
            catch (Exception e) when (Database.IsFailure(e, cancel))
            {
                failures.Add($"{host.Hostname}: {database.Explain(e).TrimEnd('.')}");
            }
        }
        throw DeployException.Failed(
            $"Could not read the leader's queries: {string.Join("; ", failures.DefaultIfEmpty("no proxy host is available"))}.",
            context.Topology.StandbyOf is null ? "Run 'doctor'." : "On a standby cluster, query pg_stat_activity with 'psql --replica'."
        );
    }

    /// <summary>Puts each session once under the blocker that is nearest to the start of its chain.</summary>
    public static List<Session> Chains(IReadOnlyList<Session> sessions)
    {
        ILookup<int, Session> waiting = sessions
            .SelectMany(static s => s.BlockedBy, static (s, pid) => (s, pid))
            .ToLookup(static p => p.pid, static p => p.s);
        HashSet<Session> placed = [];
        List<Session> chains = [];
        // A waiting session starts a chain only in a deadlock, or if its blocker has just ended.
        foreach (
            Session first in sessions
                .Where(s => s.BlockedBy.Length > 0 || waiting.Contains(s.Pid))
                .OrderBy(static s => s.BlockedBy.Length)
                .Where(placed.Add)
        )
            Add(first, 0);
        return chains;

        void Add(Session session, int depth)
        {
            chains.Add(session with { Depth = depth });
            foreach (Session next in waiting[session.Pid].Where(placed.Add).ToList())
                Add(next, depth + 1);
        }
    }

    public static async Task<QueryReport> ReadAsync(NpgsqlConnection connection, PostgresTopology postgres, CancellationToken cancel)
    {
        ServerText text = new(connection, cancel);
        Session[] sessions = [.. (await RowsAsync<Session>(SessionQuery)).OrderByDescending(static s => s.TransactionSeconds)];
        List<Session> blocking = [];
        foreach (Session session in Chains(sessions))
            blocking.Add(await DecodeAsync(session));
        // Autovacuum has no role, and does not keep other sessions from removing rows.
        Session? oldest = Array.Find(sessions, static s => s is { TransactionSeconds: not null, Role: not null });
        QueryReport report = new(null, blocking, oldest is null ? null : await DecodeAsync(oldest), []);
        try
        {
            return report with { Statements = await RowsAsync<Statement>(StatementQuery(withText: true)) };
        }
        catch (PostgresException e) when (ServerText.IsConversionError(e) && e.Position == 0)
        {
            // pg_stat_statements fails if it cannot convert any one of its texts. Errors in this query itself have a position.
            Statement[] figures = await RowsAsync<Statement>(StatementQuery(withText: false));
            return report with { Statements = figures, Gaps = [$"the text of the statements: {e.MessageText}."] };
        }
        catch (PostgresException e)
        {
            string remedy =
                e.SqlState is not (PostgresErrorCodes.UndefinedFunction or PostgresErrorCodes.ObjectNotInPrerequisiteState) ? ""
                : Parameters.StatementStatistics.IsLoaded(postgres) ? " Run 'deploy'."
                : " Add pg_stat_statements to shared_preload_libraries in postgres.parameters, and run 'deploy'.";
            return report with { Gaps = [$"statements: {e.MessageText}.{remedy}"] };
        }

        async Task<Session> DecodeAsync(Session session) =>
            session with
            {
                Query = QueryText.Redact(await text.DecodeAsync(session.Bytes, session.Encoding)),
            };

        async Task<T[]> RowsAsync<T>(string query) =>
            JsonSerializer.Deserialize<T[]>(
                await text.ReadAsync($"SELECT coalesce(json_agg(r), '[]')::text FROM ({query}) r"),
                JsonSerializerOptions.Web
            )!;
    }
}

internal sealed record Statement(
    string Database,
    string Role,
    long Calls,
    long Rows,
    double TotalMilliseconds,
    double MeanMilliseconds,
    string Query
)
{
    public string Query { get; } = QueryText.Redact(Query);
}

/// <param name="Query">The running statement or, if the session is idle, its last one.</param>
internal sealed record Session(
    int Pid,
    string? Database,
    string? Role,
    string? Application,
    string? State,
    double? TransactionSeconds,
    int[] BlockedBy,
    string Query
)
{
    public string Query { get; init; } = QueryText.Redact(Query);

    /// <summary>The statement in the encoding of its database. It is not redacted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public byte[] Bytes { get; init; } = [];

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public string? Encoding { get; init; }

    /// <summary>The number of sessions before this one in its chain.</summary>
    public int Depth { get; init; }
}
