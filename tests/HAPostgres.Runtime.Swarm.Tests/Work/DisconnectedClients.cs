namespace HAPostgres.Cluster.Work;

/// <summary>Clients that exit during a query. A plain server with default settings would continue their queries.</summary>
internal static class DisconnectedClients
{
    /// <summary>Throws if the server continues a running query, or a query that waits for a lock.</summary>
    public static async Task LeaveNoQuery(Target target)
    {
        string name = target.Own("disconnected");
        string takeLock = $"SELECT pg_advisory_lock({target.Port}, 0);";
        string sessions = $"SELECT count(*) FROM pg_stat_activity WHERE application_name = '{name}'";
        await using Session holder = await target.Open();
        await holder.Run(takeLock);
        using (new PsqlProcess(target, $"SET application_name = {name}; SELECT pg_sleep(600);"))
        using (new PsqlProcess(target, $"SET application_name = {name}; {takeLock}"))
        {
            await LabCluster.Until(
                async () => await holder.Run($"{sessions} AND wait_event IN ('PgSleep', 'advisory')") == "2",
                $"The queries did not start on {target}."
            );
        }
        await LabCluster.Until(
            async () => await holder.Run($"{sessions} AND state = 'active'") == "0",
            $"The query of a disconnected client continues on {target}."
        );
    }
}
