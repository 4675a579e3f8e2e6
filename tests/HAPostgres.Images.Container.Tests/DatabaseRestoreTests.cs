namespace HAPostgres.Images.Tests;

public class DatabaseRestoreTests
{
    [Theory]
    [InlineData("test_database_contents.Contents", 17)]
    [InlineData("test_database_behavior.Behavior", 17)]
    [LongData("test_database_privileges", 17)]
    [LongData("test_database_contents.Tenants test_database_behavior.Encodings test_database_recovery test_database_neighbors", 17)]
    [LongData("test_database_contents test_database_behavior.Behavior test_database_privileges", 15)]
    [LongData("test_database_contents test_database_behavior.Behavior test_database_privileges", 18)]
    public Task The_jobs_pass_their_tests_with_a_real_server_and_repository(string groups, int version) => RunAsync(groups, version);

    [LongFact]
    public async Task Extensions_with_data_and_schedulers_are_restored()
    {
        ClusterTopology topology = ExtensionImageTests.Compile(17, ["postgis", "pg_cron", "pg_partman", "vector"]);
        await ExtensionImageTests.WithImageOf(topology, () => RunAsync("test_database_extensions", 17, topology.Patroni.Image));
    }

    private static Task<string> RunAsync(string groups, int version, string? image = null)
    {
        string folder = Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests");
        string[] files =
        [
            .. Directory.GetFiles(folder, "*database*", new EnumerationOptions { MatchCasing = MatchCasing.CaseSensitive }),
            .. Directory.GetFiles(folder, "import*"),
            Path.Combine(Example.Root, "tests/tenant-traps.sql"),
        ];
        return BackupContainer.Run(
            version,
            $"""
            printf '%s\n' 'max_prepared_transactions = 2' 'fsync = off' >>/var/lib/postgresql/data/postgresql.conf
            stop; listen; up; repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            export -f beside repo
            PYTHONPATH=/tests python3 -m unittest {groups} 2>&1 && echo done
            """,
            """{ "host": "b" }""",
            new Dictionary<string, string>(),
            [.. BackupContainer.Apart, "--tmpfs=/mnt:uid=999,gid=999"],
            files.ToDictionary(static f => $"/tests/{Path.GetFileName(f)}", File.ReadAllText),
            image
        );
    }
}
