using static HAPostgres.Artifacts.Monitoring.Severity;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>The import service has no metrics endpoint. It reports through the names of its sessions (importer/watchdog.py).</summary>
internal static class ImportAlerts
{
    public static IEnumerable<Alert> Of(ImportTopology import)
    {
        string names = string.Join('|', import.Databases.Select(static d => d.Name));
        // The databases are closed before the cutover. After it, a slot exists while writes are replicated back.
        string isUnfinished =
            $"pg_database_connection_limit{{$,datname=~\"{names}\"}} == 0 "
            + "or pg_replication_slots_pg_wal_lsn_diff{$,slot_name=~\"hapostgres_import_.*\"}";
        yield return new(
            "ImportStalled",
            Warning,
            Duration.FromSeconds(600),
            $"{Sessions("hapostgres_import_stalled")} or (count by (cluster) ({isUnfinished}) unless {Sessions("hapostgres_import")})",
            "The import is not making progress",
            "Its service is down, its copy has failed or is blocked, or its lag exceeds a minute and is growing. Retained WAL can fill the "
                + "disk of the server that accepts writes.",
            "Run `hapg status` to see the cause. Fix it, then run `hapg deploy`."
        );
    }

    private static string Sessions(string name) => $"sum by (cluster) (pg_stat_activity_count{{$,application_name=\"{name}\"}}) > 0";
}
