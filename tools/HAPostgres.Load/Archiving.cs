using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>What it costs that WAL is archived.</summary>
internal static class Archiving
{
    /// <summary>Writes a table.</summary>
    public static async Task RunAsync(PgBench bench, Lab lab, ClusterTopology topology)
    {
        MemberShell members = new(lab, topology);
        Func<Task<double>> Writes(string setting) =>
            async () =>
            {
                // Replicas archive as well.
                foreach (PatroniMember member in topology.Patroni.Members)
                    await members.RunAsync(
                        member.Host,
                        $"psql --quiet --command='ALTER SYSTEM {setting}' --command='SELECT pg_reload_conf()'"
                    );
                // Long enough for some WAL files.
                return await bench.RateAsync($"patroni-{bench.Host}", 5432, "-T 30 -b tpcb-like");
            };

        await Comparison.RunAsync(
            "writes",
            [("WAL is not archived", Writes("SET archive_command = $$true$$")), ("WAL is archived", Writes("RESET archive_command"))]
        );
    }
}
