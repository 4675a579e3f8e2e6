using System.Globalization;
using Npgsql;

namespace HAPostgres.Cluster.Work;

/// <summary>An open connection that returns results as text.</summary>
internal sealed class Session(NpgsqlConnection connection) : IAsyncDisposable
{
    public NpgsqlConnection Connection => connection;

    /// <returns>The first column of the first row, or an empty string if there is no row.</returns>
    public async Task<string> Run(string sql)
    {
        await using NpgsqlCommand command = new(sql, connection);
        return Convert.ToString(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture)!;
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();
}
