using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Backups and restores of one database: how long they take, and what they store.</summary>
internal sealed class Backups(ExampleSwarm swarm, ArtifactsVariant variant, PgBench bench)
{
    private const int AccountsOfScale = 100_000;
    private const int Copies = 3;

    private readonly ClusterTopology _topology = variant.Topology;
    private readonly MemberShell _members = new(swarm.Lab, variant.Topology);

    /// <param name="scale">Of pgbench, whose accounts take 15 MB for each.</param>
    public async Task RunAsync(int scale)
    {
        string leader = $"patroni-{bench.Host}";
        int accounts = scale * AccountsOfScale;
        (await bench.RunAsync(leader, 5432, $"-i -s {scale} -q")).Succeeded();
        await BackUpAsync("--full");
        string change = $"UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid <= {accounts / 100};";
        (await bench.RunAsync(leader, 5432, "-t 1 -f SCRIPT", script: change)).Succeeded();
        await BackUpAsync("--incr");

        // Beside a member that is neither on the leader's host nor on the repository's.
        string[] taken = [bench.Host, .. _topology.Backup!.Repositories.Select(static r => r.Host!)];
        string host = _topology.Patroni.Members.Select(static m => m.Host).First(h => !taken.Contains(h));
        for (int copy = 0; copy < Copies; copy++)
        {
            await CopyAsync(
                host,
                "a replica's data from the backup",
                """replica-from-repository --datadir="$copy" --connstring="$leader" """
            );
            await CopyAsync(host, "by pg_basebackup", """pg_basebackup --pgdata="$copy" --dbname="$leader" --checkpoint=fast""");
        }

        // Its service is on the cluster's networks.
        await bench.DisposeAsync();
        await HapgAsync("remove", "--all-data", "--confirm", "DELETE ALL DATA");
        await HapgAsync("setup", "--yes");
        await HapgAsync("deploy", "--yes");
        var clock = Stopwatch.StartNew();
        await HapgAsync("restore", "--confirm", _topology.Name);
        Say("all data lost: the cluster restored, with its replicas", clock.Elapsed);
        string rows = await _members.RunAsync(host, "psql --tuples-only --no-align --command='SELECT count(*) FROM pgbench_accounts' odoo");
        if (rows.Trim() != accounts.ToString(CultureInfo.InvariantCulture))
            throw new InvalidOperationException($"{accounts} accounts were backed up, and these were restored: {rows}");
    }

    private async Task BackUpAsync(string kind)
    {
        await HapgAsync("backup", kind);
        string report = await HapgAsync("backups", "--json");
        using JsonDocument document = JsonDocument.Parse(
            report[report.IndexOf('{', StringComparison.Ordinal)..(report.LastIndexOf('}') + 1)]
        );
        JsonElement newest = document
            .RootElement.GetProperty("backups")
            .EnumerateArray()
            .MaxBy(static b => b.GetProperty("stop").GetDateTime());
        Say(
            string.Create(
                CultureInfo.InvariantCulture,
                $"backup {kind}, {newest.GetProperty("storedBytes").GetInt64() / 1e6:0.0} MB stored"
            ),
            newest.GetProperty("stop").GetDateTime() - newest.GetProperty("start").GetDateTime()
        );
    }

    private async Task CopyAsync(string host, string what, string command)
    {
        const string Copy = "copy=/var/lib/postgresql/measured";
        const string Leader = "leader=$(psql --tuples-only --no-align --command='SHOW primary_conninfo')";
        var clock = Stopwatch.StartNew();
        await _members.RunAsync(host, $"{Copy}; {Leader}; {command}");
        Say(what, clock.Elapsed);
        await _members.RunAsync(host, $"{Copy}; rm -r $copy");
    }

    private async Task<string> HapgAsync(params string[] command) => (await swarm.Run(variant, command)).Succeeded().Output;

    private static void Say(string what, TimeSpan time) =>
        Console.WriteLine(FormattableString.Invariant($"- {what}: {time.TotalSeconds:0} s"));
}
