namespace HAPostgres.Qualification.Scenarios;

/// <summary>Upgrades from 15 to 17. The first attempt is killed before the pause.</summary>
internal class MajorUpgrade : Scenario
{
    private const string Schema = """
        CREATE EXTENSION pg_trgm VERSION '1.5';
        SET ROLE shop;
        CREATE TABLE notes (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, body text, size int GENERATED ALWAYS AS (length(body)) STORED);
        INSERT INTO notes (body)
        SELECT string_agg(md5((n * g)::text), ' ') FROM generate_series(1, 20) n, generate_series(1, 200) g GROUP BY n;
        CREATE INDEX ON notes USING gin (body gin_trgm_ops);
        CREATE MATERIALIZED VIEW sizes AS SELECT size FROM notes;
        CREATE TABLE parts (id int) PARTITION BY RANGE (id);
        CREATE TABLE part PARTITION OF parts DEFAULT;
        INSERT INTO parts VALUES (1);
        CREATE UNLOGGED TABLE cache (id serial PRIMARY KEY);
        INSERT INTO cache DEFAULT VALUES;
        SELECT lo_from_bytea(4242, 'large object');
        """;

    protected static string[] Deploy { get; } = ["deploy", "--break-lock", .. LiveCluster.Confirmed];

    public override Origin Needs => new(Version: 15);

    /// <summary>The upgrade itself only delays pooled clients, but <c>deploy --finish</c> restarts the poolers.</summary>
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string checksum = await Prepare(cluster);

        await cluster.WithoutClientErrors(async () =>
        {
            await cluster.KillAt("disable failovers", Deploy);
            await cluster.UseRelease(null);
            await cluster.Hapg(Deploy);
        });
        await cluster.Hapg([.. Deploy, "--finish"]);

        await AssertData(cluster, 17, checksum);
        Assert.Equal("", await cluster.Psql("shop", "SELECT name FROM pg_available_extensions WHERE installed_version <> default_version"));
        Assert.Equal(
            "2",
            await cluster.Psql("shop", "SELECT count(DISTINCT tablename) FROM pg_stats WHERE tablename IN ('notes', 'parts')")
        );
        // The first replica has linked its own files instead of copying the leader's.
        string relinked = LiveCluster.Hosts.First(h => h != cluster.Leader);
        if (await cluster.FindLeader() != relinked)
            await cluster.Hapg("switchover", "--to", $"patroni-{relinked}", "--yes");
        await cluster.Bash($"member {relinked} pg_amcheck --install-missing --heapallindexed --database shop --database app");
    }

    /// <returns>The checksum of the data.</returns>
    protected static async Task<string> Prepare(LiveCluster cluster)
    {
        await cluster.Psql("shop", Schema);
        await cluster.Hapg("restore", "--verify");
        await cluster.Edit(static m => m["postgres"]!["version"] = 17);
        return await cluster.Psql("shop", Checksums.OfPublicSchema);
    }

    protected static async Task AssertData(LiveCluster cluster, int version, string checksum)
    {
        foreach (string host in LiveCluster.Hosts)
        {
            Assert.StartsWith($"{version}.", await cluster.Psql("shop", "SHOW server_version", host), StringComparison.Ordinal);
            Assert.Equal(checksum, await cluster.Psql("shop", Checksums.OfPublicSchema, host));
        }
    }
}

/// <summary>Release aade93c3 starts the upgrade with its own program and images, and the checkout completes it.</summary>
internal sealed class UnfinishedUpgrade : MajorUpgrade
{
    public override Origin Needs => new("aade93c3", 15);
}

/// <summary>After the rollback, the repository has WAL of version 17, which the pgBackRest of version 15 cannot verify.</summary>
internal sealed class UpgradeAfterRollback : MajorUpgrade
{
    public override async Task Run(LiveCluster cluster)
    {
        string checksum = await Prepare(cluster);
        TimeSpan start = Ledger.Now;
        await cluster.Hapg(Deploy);
        await cluster.Hapg([.. Deploy, "--rollback"]);
        cluster.Writer.Ledger.Revise(a => a.Outcome == Outcome.Acknowledged && a.Ended > start ? Outcome.Unknown : a.Outcome);
        await AssertData(cluster, 15, checksum);

        (await cluster.TryHapg("restore", "--verify")).Refused(1, "upgrade was rolled back");
        await cluster.Hapg(Deploy);
        await cluster.Hapg([.. Deploy, "--finish"]);

        await AssertData(cluster, 17, checksum);
        await cluster.Hapg("restore", "--verify");
    }
}

/// <summary>The leader's host loses power while pg_upgrade runs. The rollback uses the other members and loses no write.</summary>
internal sealed class PowerLossDuringUpgrade : MajorUpgrade
{
    public override async Task Run(LiveCluster cluster)
    {
        // The commands use the engine of node1.
        if (cluster.Leader == "node1")
            await cluster.Hapg("switchover", "--yes");
        string leader = await cluster.FindLeader();
        string checksum = await Prepare(cluster);
        await cluster.KillAt("wait until", Deploy, async () =>
        {
            string[] started = ["test", "-d", $"/var/lib/patroni/{leader}/upgrade/new/pg_upgrade_output.d"];
            await LabCluster.Until(async () => (await cluster.Lab.Exec(leader, started)).ExitCode == 0, "pg_upgrade did not start");
            await cluster.Lab.KillEngine(leader);
        });
        await cluster.Bash("await 'docker node inspect --format {{.Status.State}} $leader | grep down'");

        await cluster.Hapg([.. Deploy, "--rollback"]);
        await cluster.Edit(static m => m["postgres"]!["version"] = 15);
        await cluster.Lab.StartEngine(leader);

        await cluster.WaitForRecovery();
        await AssertData(cluster, 15, checksum);
    }
}
