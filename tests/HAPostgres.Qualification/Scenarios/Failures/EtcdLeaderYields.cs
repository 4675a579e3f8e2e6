using System.Text.Json;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>If one host had both leaders, its loss would keep Patroni's lock alive for up to another TTL.</summary>
internal sealed class EtcdLeaderYields : Scenario
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash("move_etcd_leader $leader");

        await LabCluster.Until(
            async () =>
            {
                ShellResult result = await cluster.TryBash("etcdctl $leader endpoint status --write-out json");
                JsonElement status = LiveCluster.Json(result.Succeeded())[0].GetProperty("Status");
                return status.TryGetProperty("leader", out JsonElement leader)
                    && leader.GetUInt64() != status.GetProperty("header").GetProperty("member_id").GetUInt64();
            },
            "both leaders stay on one host"
        );
    }
}
