using System.Globalization;

namespace HAPostgres.Images.Tests;

/// <summary>What a switchover writes beforehand, so that few zeros have to reach the replicas while clients wait.</summary>
public class FillWalTests
{
    private const long Megabyte = 1 << 20;

    private static readonly string s_fill = File.ReadAllText(Path.Combine(Example.Root, "images/agent/hapg_agent/patroni/switchover.py"))
        .Split("FILL_WAL = '''")[1]
        .Split("'''")[0];

    [LongFact]
    public async Task The_WAL_file_of_a_server_that_archives_is_nearly_filled_and_no_slot_of_an_application_sees_it()
    {
        await using ObjectsServer server = await ObjectsServer.Start(Example.Compile("""{ "name": "orders", "hosts": ["a"] }"""));
        Assert.InRange((await FillAsync()).Offset, 0, Megabyte / 2);

        string restart = """pg_ctl --pgdata="$at/data" --log="$at/log" --wait restart >/dev/null""";
        await server.Query("ALTER SYSTEM SET archive_mode = on; ALTER SYSTEM SET wal_level = logical; CREATE DATABASE shop;");
        Assert.Equal("", await server.Ask(null, restart));
        await server.Query("SELECT pg_create_logical_replication_slot('changes', 'test_decoding')", "shop");

        (long file, long offset) = await FillAsync();
        Assert.InRange(offset, 15 * Megabyte, (16 * Megabyte) - (Megabyte / 4));
        Assert.Equal("", await server.Query(s_fill));
        Assert.Equal(file, (await PositionAsync()).File);
        string seen = await server.Query("SELECT count(*) FROM pg_logical_slot_get_changes('changes', NULL, NULL)", "shop");
        Assert.Equal("0", seen.Trim());

        async Task<(long File, long Offset)> FillAsync()
        {
            await server.Query("SELECT pg_switch_wal()");
            Assert.Equal("", await server.Query(s_fill));
            return await PositionAsync();
        }

        async Task<(long File, long Offset)> PositionAsync() =>
            Math.DivRem(
                long.Parse(await server.Query("SELECT pg_current_wal_insert_lsn() - '0/0'"), CultureInfo.InvariantCulture),
                16 * Megabyte
            );
    }
}
