using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The faults of one seed. A client commits between them whenever a leader accepts writes.</summary>
/// <param name="manifests">The deployed manifest, and an edit of it that restarts the members.</param>
internal sealed class RandomFaults(InMemoryCluster cluster, VirtualTime clock, Random random, string[] manifests)
{
    private readonly List<Snapshot> _snapshots = [];
    private readonly List<string> _log = [];
    private readonly string[] _hosts = [.. cluster.Swarm.Nodes.Select(static n => n.Description!.Hostname!)];

    /// <summary>Whether something has happened that the election cannot always detect, or was told to ignore.</summary>
    public bool MayDiverge { get; set; }

    private string[] Up =>
        [.. cluster.Swarm.Nodes.Where(static n => n.Status!.State == "ready").Select(static n => n.Description!.Hostname!)];

    public override string ToString() => string.Join('\n', _log);

    public void Log(string step) => _log.Add(step);

    public Task InjectAsync() =>
        random.Next(16) switch
        {
            < 3 => PowerOffAsync(cluster.Record.Primary is { } leader && random.Next(2) == 0 ? leader[^1..] : Any(_hosts)),
            < 5 => PowerOnAsync(Any(_hosts.Except(Up).DefaultIfEmpty(_hosts[0]))),
            < 9 => RestoreAsync(),
            < 11 => PruneAsync(Some(Up), stopsMembers: random.Next(2) == 0),
            < 12 => RemoveStackAsync(),
            < 13 => DelayAsync(),
            < 15 => InterruptDeploymentAsync(),
            _ => StopAsync(),
        };

    /// <summary>
    /// Lets Swarm restart failed tasks and the members react, commits, and keeps the state of the disks for a later restore.
    /// </summary>
    public async Task PassAsync(int seconds)
    {
        cluster.Settle();
        await clock.PassAsync(TimeSpan.FromSeconds(seconds));
        cluster.Swarm.ListTasks(new());
        if (cluster.Commit() is { } commit)
            Log($"  commit {commit} on {cluster.Record.Primary}");
        _snapshots.Add(new(_log.Count, cluster.Raft.Volumes.ToDictionary(), cluster.Record.Disks.ToDictionary()));
    }

    public Task PowerOnAsync(string host)
    {
        Log($"power on {host}");
        cluster.Swarm.SetState(host, "ready");
        return PassAsync(random.Next(5, 60));
    }

    /// <summary>No command works without a quorum of Swarm managers.</summary>
    public async Task StartManagersAsync()
    {
        while (2 * Up.Length <= _hosts.Length)
            await PowerOnAsync(Any(_hosts.Except(Up)));
    }

    public Task WaitForDelaysAsync() =>
        PassAsync((int)cluster.Swarm.HeldUntil.Values.Select(t => (t - cluster.Swarm.Now()).TotalSeconds).Append(0).Max() + 30);

    /// <summary>The command may fail. Only its effect matters.</summary>
    public async Task RunAsync(string command)
    {
        Exception? error = await Record.ExceptionAsync(() => RepairTests.RunAsync(cluster, $"{command} --timeout 4min"));
        Log($"{command}: {error?.Message ?? "succeeded"}");
        Assert.True(error is null or DeployException, $"{error}");
        await PassAsync(5);
    }

    public void RequireCauseOfDivergence() => Assert.True(MayDiverge, "An outdated member has led, although that was detectable.");

    private string Any(IEnumerable<string> names) => random.GetItems<string>([.. names], 1)[0];

    private string[] Some(string[] hosts) => random.Next(2) == 0 ? hosts : [.. hosts.Where(_ => random.Next(2) == 0)];

    private Task PowerOffAsync(string host)
    {
        Log($"power off {host}");
        // The last WAL of a leader reaches no replica.
        if (cluster.Record.Primary == $"patroni-{host}" && random.Next(2) == 0)
            cluster.Record.Write(commit: false, streams: false);
        cluster.Swarm.SetState(host, "down");
        return PassAsync(random.Next(5, 60));
    }

    private async Task RestoreAsync()
    {
        (string[] hosts, string[] up) = (Some(_hosts), Up);
        (string volumes, bool isCopy) = (Any(["etcd", "data", "etcd and data"]), random.Next(2) == 0);
        Snapshot? common = random.Next(2) == 0 ? _snapshots[random.Next(_snapshots.Count)] : null;
        foreach (string host in hosts)
            cluster.Swarm.SetState(host, "down");
        await PassAsync(60);
        foreach (string host in hosts)
        {
            Snapshot snapshot = common ?? _snapshots[random.Next(_snapshots.Count)];
            Log($"restore {volumes} of {host} to line {snapshot.Line} as a {(isCopy ? "file copy" : "disk image")}");
            MayDiverge |= !isCopy || volumes != "etcd";
            (string, string) etcd = (host, $"etcd-{host}");
            if (volumes != "data")
                cluster.Raft.Volumes.Remove(etcd);
            if (volumes != "data" && snapshot.Etcd.TryGetValue(etcd, out EtcdVolume? volume))
                cluster.Raft.Volumes[etcd] = volume with { IsCopy = volume.IsCopy || isCopy };
            if (volumes != "etcd" && snapshot.Data.TryGetValue($"patroni-{host}", out MemberDisk? disk))
                cluster.Record.Disks[$"patroni-{host}"] = disk;
        }
        foreach (string host in hosts.Intersect(up).OrderBy(_ => random.Next()).ToList())
            await PowerOnAsync(host);
    }

    public Task PruneAsync(string[] hosts, bool stopsMembers)
    {
        Log($"prune the volumes of {string.Join(", ", hosts)}{(stopsMembers ? ", with Patroni stopped" : "")}");
        foreach (string host in hosts)
        {
            Restart($"etcd-{host}");
            cluster.Raft.Volumes.Remove((host, $"etcd-{host}"));
            if (stopsMembers)
                Restart($"patroni-{host}", random.Next(2) * random.Next(180));
        }
        return PassAsync(random.Next(5, 60));
    }

    private Task RemoveStackAsync()
    {
        string? service = random.Next(3) == 0 ? Any(cluster.Swarm.Services.Select(static s => s.Spec!.Name).DefaultIfEmpty()!) : null;
        Log(service is null ? "docker stack rm" : $"docker service rm {service}");
        if (service is null)
            cluster.Swarm.RemoveStack("orders");
        else
            cluster.Swarm.RemoveService(service);
        return PassAsync(60);
    }

    private Task DelayAsync()
    {
        Restart($"{Any(["etcd", "patroni", "patroni"])}-{Any(_hosts)}", random.Next(20, 180));
        return PassAsync(5);
    }

    private void Restart(string member, int delay = 0)
    {
        if (delay > 0)
        {
            Log($"delay {member} for {delay} s");
            cluster.Swarm.HeldUntil[$"orders_{member}"] = cluster.Swarm.Now().AddSeconds(delay);
        }
        if (cluster.Swarm.RunningTasks($"orders_{member}").Count > 0)
            cluster.Swarm.Exit($"orders_{member}", 1);
    }

    private async Task InterruptDeploymentAsync()
    {
        await StartManagersAsync();
        cluster.Open(Any(manifests)).Dispose();
        // Half of the interruptions count only the changes of the stack, which are few compared with the jobs.
        Interruption interruption = random.Next(2) == 0 ? new(random.Next(150), Killed: true) : new(random.Next(25), true, "orders_");
        string[] arguments = ["--yes", "--break-lock", "--timeout", "4min"];
        bool failed = await interruption.RunAsync(cluster, cancel => cluster.RunUntilAsync(DeployCommand.Definition, arguments, cancel));
        Log($"deploy manifest {Array.IndexOf(manifests, cluster.Manifest)} with {interruption}: {(failed ? "failed" : "succeeded")}");
        // The lock of a killed command expires.
        await PassAsync(failed ? 120 : 5);
    }

    private async Task StopAsync()
    {
        await StartManagersAsync();
        await RunAsync("stop --confirm orders");
    }

    /// <param name="Line">The length of the log at that time.</param>
    private sealed record Snapshot(int Line, Dictionary<(string, string), EtcdVolume> Etcd, Dictionary<string, MemberDisk> Data);
}
