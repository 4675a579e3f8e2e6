using System.Diagnostics;
using System.Text.RegularExpressions;
using Xunit;
using static HAPostgres.Cluster.ImportLab;

namespace HAPostgres.Cluster;

public class ImportTests
{
    [LongFact]
    public async Task A_gigabyte_is_imported_under_writes_with_and_without_superuser_rights()
    {
        ClusterTests.SkipUnlessWanted();
        await using ImportLab lab = new(await ManifestSwarm.Boot(3));
        await lab.SetUpAsync("shop", "stock", "baseline");
        lab.Manifest["pgbouncer"]!["poolMode"] = "transaction";
        await lab.FillAsync("shop", rows: 360_000);
        lab.Import("postgres", "shop");
        await lab.SucceedAsync("setup", "--yes");
        Assert.Contains("tables: 10", (await lab.RunAsync("plan")).Output, StringComparison.Ordinal);

        await using (MeasuringWriter direct = await MeasuringWriter.Start(lab.Connect("shop", SourcePort)))
        {
            await CopyAsync(lab, "shop");
            Assert.Empty(direct.Ledger.Failures);
        }
        Assert.Contains("the relay works", await lab.SucceedAsync("status"), StringComparison.Ordinal);
        await MeasureRelayAsync(lab);
        await using (MeasuringWriter pooled = await MeasuringWriter.Start(lab.Connect("shop", 6432)))
        {
            Assert.NotEqual("0", await lab.SourceAsync("shop", "SELECT count(*) FROM measured"));
            await SwitchAsync(lab, pooled, "cutover through a pooler", "promote");
            await SwitchAsync(lab, pooled, "rollback through a pooler", "deploy", "--rollback");
            Assert.Equal($"{SourcePort}", await BackupTests.Ask(lab.Connect("shop", 6432), "SHOW port"));
            await SwitchAsync(lab, pooled, "second cutover through a pooler", "promote");
            await lab.FinishAsync();
            await pooled.Stop();
            Assert.Empty(pooled.Ledger.Failures);
            Assert.Empty(await pooled.LostRows(lab.Connect("shop", 5000)));
        }
        await lab.AssertEqualAsync("shop");

        await lab.FillAsync("stock", rows: 360_000);
        await lab.SourceAsync("postgres", $"CREATE ROLE mover LOGIN REPLICATION PASSWORD '{Password}' IN ROLE stock");
        // This client moves to the pooler when the source rejects it.
        await using MeasuringWriter moving = await MeasuringWriter.Start(lab.Connect("stock", SourcePort, 6432));
        await MeasureDumpAsync(lab);
        lab.Import("mover", "stock");
        await CopyAsync(lab, "stock");
        await SwitchAsync(lab, moving, "cutover without superuser rights", "promote");
        await lab.FinishAsync();
        await moving.Stop();
        Assert.Empty(await moving.LostRows(lab.Connect("stock", 5000)));
        await lab.AssertEqualAsync("stock");
        await lab.SucceedAsync("verify");
    }

    private static async Task CopyAsync(ImportLab lab, string database)
    {
        Match copied = Regex.Match(await lab.SucceedAsync("deploy", "--yes"), @"copied in [\d.]+ s");
        Assert.True(copied.Success);
        Measured.Note($"import of {await lab.SourceAsync(database, $"SELECT pg_size_pretty(pg_database_size('{database}'))")}: {copied}");
        Assert.Matches(@"the lag is [\d.]+ s", await lab.SucceedAsync("status"));
    }

    private static async Task SwitchAsync(ImportLab lab, MeasuringWriter writer, string title, params string[] command)
    {
        var start = writer.Ledger.Acknowledged[^1].Ended;
        await lab.SucceedAsync([.. command, .. Confirmed]);
        await writer.WaitForRows(5, TimeSpan.FromMinutes(1));
        TimeSpan gap = writer.Ledger.LongestGap(start, writer.Ledger.Acknowledged[^1].Ended);
        Measured.Note($"import, {title}: longest gap {gap.TotalSeconds:0.00} s, {writer.Failed} failed attempts");
    }

    private static async Task MeasureRelayAsync(ImportLab lab)
    {
        foreach ((int port, int clients) in new[] { (SourcePort, 1), (6432, 1), (SourcePort, 8), (6432, 8) })
        {
            string bench = $"pgbench -n -T 5 -c {clients} -h {lab.Address} -p {port} -U shop -f - shop <<<'SELECT * FROM t0 WHERE id = 1'";
            string output = await lab.DockerAsync("exec", $"--env=PGPASSWORD={Password}", "source", "bash", "-c", bench);
            Measured.Note($"import, {clients} clients on port {port}: {Regex.Match(output, @"tps = \d+")}");
        }
    }

    private static async Task MeasureDumpAsync(ImportLab lab)
    {
        string pipe = $"pg_dump --no-owner -p {SourcePort} -U stock | psql -Xq -v ON_ERROR_STOP=1 -p 5000 -U baseline";
        var clock = Stopwatch.StartNew();
        await lab.DockerAsync(
            "exec",
            $"--env=PGHOST={lab.Address}",
            $"--env=PGPASSWORD={Password}",
            "source",
            "bash",
            "-o",
            "pipefail",
            "-c",
            pipe
        );
        Measured.Note($"import, pg_dump | psql of the same data: {clock.Elapsed.TotalSeconds:0.0} s");
    }
}
