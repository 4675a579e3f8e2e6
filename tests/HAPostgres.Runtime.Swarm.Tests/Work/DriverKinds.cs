using Npgsql;
using Xunit;

namespace HAPostgres.Cluster.Work;

/// <summary>Three drivers with the manual's connection strings. Each runs a query, a COPY and a statement that it cancels.</summary>
internal static class DriverKinds
{
    public static Kind[] All(PlainServer plain) =>
        [
            new("Npgsql", "query: 42, copy: 1000, slow statement: timeout, afterward: 1", Npgsql),
            new("JDBC", "query: 42, copy: 1000, cursor: 1000, slow statement: 57014, afterward: 1", Jdbc),
            new("psycopg2", "query: 42, copy: 1000, cursor: 1000, slow statement: 57014, afterward: 1", target =>
                plain.RunClient(target, "python3", "-c", File.ReadAllText(Source("libpq_client.py")))
            ),
        ];

    private static async Task<string> Npgsql(Target target)
    {
        await using var source = NpgsqlDataSource.Create(ConnectionStrings.Npgsql(target));
        await using Session session = new(await source.OpenConnectionAsync());
        string answer = await session.Run("SELECT 42");
        int rows = 0;
        await using (
            NpgsqlBinaryExporter export = await session.Connection.BeginBinaryExportAsync(
                "COPY (SELECT generate_series(1, 1000)) TO STDOUT (FORMAT binary)"
            )
        )
        {
            while (await export.StartRowAsync() > 0)
                rows = await export.ReadAsync<int>();
        }
        // If the cancel request has no effect, Npgsql closes the connection, and the last query fails.
        await using NpgsqlCommand slow = new("SELECT pg_sleep(20)", session.Connection) { CommandTimeout = 1 };
        string ending = await Record.ExceptionAsync(slow.ExecuteNonQueryAsync) is { } failure ? Failure.KindOf(failure) : "completed";
        return $"query: {answer}, copy: {rows}, slow statement: {ending}, afterward: {await session.Run("SELECT 1")}";
    }

    private static async Task<string> Jdbc(Target target)
    {
        // These options halve the CPU time of a short program.
        string[] java = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "--class-path", "/usr/share/java/postgresql.jar"];
        string[] program = [Source("JdbcClient.java"), ConnectionStrings.Jdbc(target), Target.Role];
        return (await Shell.Run("java", [.. java, .. program], Comparison.Bound, target.PasswordVariable)).Succeeded().Output.Trim();
    }

    private static string Source(string name) => Path.Combine(Repository.Root, "tests", "HAPostgres.Runtime.Swarm.Tests", "Work", name);
}
