using System.Text.Json;
using HAPostgres.Cluster;

namespace HAPostgres.Faults.Running;

/// <summary>Reads the cluster's keys in etcd, and controls which member leads etcd.</summary>
internal static class Etcd
{
    /// <summary>While this key exists, the replicas do not release a lock early.</summary>
    public const string LastRelease = "release/last";

    /// <summary>Returns the value of a key below the cluster's prefix, or null if the key does not exist.</summary>
    public static async Task<string?> ReadKey(this Scene scene, string host, string key)
    {
        JsonElement response = await JsonAsync(scene, host, "get", scene.PathOf(key));
        if (!response.TryGetProperty("kvs", out JsonElement found))
            return null;
        // etcd omits an empty value.
        return found[0].TryGetProperty("value", out JsonElement value) ? System.Text.Encoding.UTF8.GetString(value.GetBytesFromBase64()) : "";
    }

    public static async Task UntilEarlyReleaseIsAllowed(this Scene scene, CancellationToken cancel)
    {
        using CancellationTokenSource bound = new(LabCluster.Bound);
        while (await scene.ReadKey(scene.Other, LastRelease) is not null)
        {
            if (bound.IsCancellationRequested)
                throw new TimeoutException($"the key {LastRelease} did not expire");
            await Task.Delay(TimeSpan.FromSeconds(1), cancel);
        }
    }

    /// <summary>Waits until the leader renews its lease, and returns that moment.</summary>
    /// <remarks>If clients are writing, Patroni updates the key <c>status</c> directly after each renewal.</remarks>
    public static async Task<TimeSpan> NextRenewal(this Scene scene)
    {
        await RunAsync(
            scene,
            scene.Other,
            "bash",
            "-c",
            $"""
            trap 'kill $!' EXIT
            exec 3< <(exec etcdctl watch {scene.PathOf("status")} 2>/dev/null)
            read -r -t 30 -u 3
            """
        );
        return Ledger.Now;
    }

    /// <summary>Returns the host of etcd's leader, and waits for an election to end.</summary>
    public static async Task<string> EtcdLeaderNow(this Scene scene)
    {
        string? leader = null;
        await LabCluster.Until(
            async () =>
            {
                bool[] leads = await Task.WhenAll(scene.Hosts.Select(host => LeadsAsync(scene, host)));
                leader = scene.Hosts.Where((_, i) => leads[i]).FirstOrDefault();
                return leader is not null;
            },
            "etcd has no leader"
        );
        return leader!;
    }

    public static async Task MoveEtcdLeader(this Scene scene, string host)
    {
        string leader = await scene.EtcdLeaderNow();
        if (host != leader)
            await RunAsync(scene, leader, "etcdctl", "move-leader", $"{IdOf(await StatusAsync(scene, host)):x}");
    }

    /// <summary>Moves etcd's leader. Until the result is disposed, <c>yield-leadership</c> is suspended on the leader's host.</summary>
    public static async Task<IAsyncDisposable?> PlaceEtcdLeader(this Scene scene, EtcdPlacement placement)
    {
        if (placement == EtcdPlacement.Anywhere)
            return null;
        await SignalYieldAsync(scene, "STOP");
        SuspendedYield suspended = new(scene);
        try
        {
            if (!await IsPlacedAsync(scene, placement))
                await scene.MoveEtcdLeader(placement == EtcdPlacement.OnLeaderHost ? scene.Leader : scene.Other);
            return suspended;
        }
        catch
        {
            await suspended.DisposeAsync();
            throw;
        }
    }

    /// <exception cref="InvalidOperationException">etcd's leader has moved.</exception>
    public static async Task VerifyEtcdLeader(this Scene scene, EtcdPlacement placement)
    {
        if (placement != EtcdPlacement.Anywhere && !await IsPlacedAsync(scene, placement))
            throw new InvalidOperationException($"etcd's leader moved before the fault, which requires the placement {placement}");
    }

    private static async Task<bool> IsPlacedAsync(Scene scene, EtcdPlacement placement) =>
        await LeadsAsync(scene, scene.Leader) == (placement == EtcdPlacement.OnLeaderHost);

    private static async Task<bool> LeadsAsync(Scene scene, string host)
    {
        JsonElement status = await StatusAsync(scene, host);
        // etcd omits the field during an election.
        return status.TryGetProperty("leader", out JsonElement leader) && leader.GetUInt64() == IdOf(status);
    }

    private static ulong IdOf(JsonElement status) => status.GetProperty("header").GetProperty("member_id").GetUInt64();

    private static async Task<JsonElement> StatusAsync(Scene scene, string host) =>
        (await JsonAsync(scene, host, "endpoint", "status"))[0].GetProperty("Status");

    /// <summary>The baseline does not run the script.</summary>
    private static Task<string> SignalYieldAsync(Scene scene, string signal) =>
        RunAsync(scene, scene.Leader, "bash", "-c", $"pid={Scene.Process("/yield-leadership$")}; [[ -z $pid ]] || kill -{signal} $pid");

    private static string PathOf(this Scene scene, string key) => $"{scene.Topology.Patroni.Namespace}/{scene.Topology.Patroni.Scope}/{key}";

    /// <summary>Warnings follow the first line of the output.</summary>
    private static async Task<JsonElement> JsonAsync(Scene scene, string host, params string[] arguments) =>
        JsonElement.Parse((await RunAsync(scene, host, ["etcdctl", .. arguments, "--write-out", "json"])).Split('\n')[0]);

    private static async Task<string> RunAsync(Scene scene, string host, params string[] command) =>
        (await scene.Lab.Docker(host, ["exec", scene.EtcdOn(host), "/usr/local/bin/entrypoint", .. command])).Succeeded().Output;

    private sealed class SuspendedYield(Scene scene) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            if (await scene.Has(scene.Leader, "running", scene.EtcdOn(scene.Leader)))
                await SignalYieldAsync(scene, "CONT");
        }
    }
}
