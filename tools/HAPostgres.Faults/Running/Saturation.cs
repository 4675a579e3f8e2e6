using HAPostgres.Cluster;

namespace HAPostgres.Faults.Running;

/// <summary>Keeps all CPUs busy with network sessions on the leader and with processes on every host.</summary>
internal static class Saturation
{
    public const int Sessions = 64;

    private const string Busy = "FROM pg_stat_activity WHERE application_name = 'busy' AND state = 'active'";

    private const string ProcessIds = "/run/busy.pids";

    public static async Task BeginAsync(Scene scene)
    {
        await scene.DockerOn(
            scene.Leader,
            "exec",
            "--detach",
            "--env=PGAPPNAME=busy",
            scene.Patroni(scene.Leader),
            "bash",
            "-c",
            $"""
            export PGPASSWORD=$(</run/secrets/superuser_password)
            export PGSSLCERT=/run/secrets/internal-client.crt PGSSLKEY=/run/secrets/internal-client.key
            for _ in $(seq {Sessions}); do
              psql -Xq -h 127.0.0.1 -U postgres -c 'SET statement_timeout = 0' -c "DO 'BEGIN LOOP END LOOP; END'" &
            done
            wait
            """
        );
        await LabCluster.Until(
            async () => await scene.InPatroni(scene.Leader, Query($"SELECT count(*) {Busy}")) == $"{Sessions}",
            $"the leader does not have {Sessions} busy sessions"
        );
        foreach (string host in scene.Hosts)
            await scene.OnHost(host, $"for _ in $(seq $(nproc)); do sha256sum </dev/zero &>/dev/null & echo $! >>{ProcessIds}; done");
    }

    public static async Task EndAsync(Scene scene)
    {
        foreach (string host in scene.Hosts)
            await scene.OnHost(host, $"if [[ -e {ProcessIds} ]]; then kill $(<{ProcessIds}) && rm {ProcessIds}; fi");
        await scene.InPatroniIfRunning(scene.Leader, Query($"SELECT pg_terminate_backend(pid) {Busy}"));
    }

    private static string Query(string sql) => $"psql -XAtq -U postgres -c \"{sql}\"";
}
