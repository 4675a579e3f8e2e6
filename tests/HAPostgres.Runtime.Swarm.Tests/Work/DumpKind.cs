using System.Security.Cryptography;
using System.Text;

namespace HAPostgres.Cluster.Work;

/// <summary>Dumps a schema with three jobs, drops it, and restores it with three jobs. The leader restores a replica's dump.</summary>
internal static class DumpKind
{
    private const int Tables = 4;
    private const int Rows = 5000;

    public static Kind Create(PlainServer plain)
    {
        IEnumerable<string> rows = from table in Enumerable.Range(1, Tables) from id in Enumerable.Range(1, Rows) select $"{table}:{id}";
        string digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join(',', rows))));
        return new("pg_dump and pg_restore", $"{Tables} indexes, contents {digest}", target => Run(plain, target));
    }

    private static async Task<string> Run(PlainServer plain, Target target)
    {
        string schema = target.Own("dumped");
        string directory = $"/tmp/{schema}";
        int[] tables = [.. Enumerable.Range(1, Tables)];
        await using Session writer = await target.Writer.Open();
        try
        {
            await writer.Run($"CREATE SCHEMA {schema}");
            foreach (int table in tables)
            {
                await writer.Run($"CREATE TABLE {schema}.t{table} (id int PRIMARY KEY, body text)");
                await writer.Run($"INSERT INTO {schema}.t{table} SELECT i, '{table}:' || i FROM generate_series(1, {Rows}) i");
            }
            await target.WaitForReplay();

            await plain.RunClient(target, "pg_dump", "-Fd", "--jobs=3", $"--schema={schema}", $"--file={directory}", "--dbname");
            await writer.Run($"DROP SCHEMA {schema} CASCADE");
            await plain.RunClient(target.Writer, "pg_restore", "--jobs=3", "--exit-on-error", directory, "--dbname");

            string contents = string.Join(
                " || ',' || ",
                tables.Select(t => $"(SELECT string_agg(body, ',' ORDER BY id) FROM {schema}.t{t})")
            );
            string digest = await writer.Run($"SELECT encode(sha256(convert_to({contents}, 'UTF8')), 'hex')");
            return $"{await writer.Run($"SELECT count(*) FROM pg_indexes WHERE schemaname = '{schema}'")} indexes, contents {digest}";
        }
        finally
        {
            await writer.Run($"DROP SCHEMA IF EXISTS {schema} CASCADE");
        }
    }
}
