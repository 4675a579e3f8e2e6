using System.Globalization;
using Npgsql;

namespace HAPostgres.Cluster;

/// <summary>Runs SQL on a new connection.</summary>
internal static class Sql
{
    public static Task Execute(string connectionString, string sql) => Scalar(connectionString, sql);

    /// <returns>The first column of the first row as text.</returns>
    public static async Task<string> Scalar(string connectionString, string sql)
    {
        await using NpgsqlConnection connection = new(connectionString);
        await connection.OpenAsync();
        await using NpgsqlCommand command = new(sql, connection) { CommandTimeout = 180 };
        return Convert.ToString(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture)!;
    }
}
