using System.Net;
using HAPostgres.Cluster;

namespace HAPostgres.Faults.Running;

/// <summary>What weighs on a cluster while something else breaks.</summary>
internal static class Burden
{
    /// <summary>Ends a script unless the disk is one of the lab's own: never that of the machine that carries it.</summary>
    private const string OwnDisk =
        "[[ $(findmnt --noheadings --output SOURCE /var/lib/patroni) == /dev/loop* ]] || "
        + "{ echo 'HAPG_LAB_DISK is not set' >&2; exit 1; }; ";

    /// <summary>Below what the lab's disks take, so that the replicas fall behind.</summary>
    private const string SlowLink = "60mbit";

    /// <summary>
    /// As many synchronous writes a second as a worn or shared disk may do; etcd's documentation asks for 50 at the least.
    /// </summary>
    private const int SlowDisk = 10;

    private static readonly string[] s_load =
    [
        "psql",
        "-U",
        "postgres",
        "-qc",
        "DROP TABLE IF EXISTS bulk",
        "-c",
        "CREATE TABLE bulk AS SELECT repeat(md5(i::text), 10) FROM generate_series(1, 1500000) i",
    ];

    /// <summary>Lets a host send no faster than a slow link takes. It ends with the host, or with <see cref="FreeLink"/>.</summary>
    public static Task LimitLink(this Scene scene, string host) =>
        scene.OnHost(host, $"tc qdisc replace dev eth0 root tbf rate {SlowLink} burst 256kb latency 400ms");

    public static Task FreeLink(this Scene scene, string host) => scene.OnHost(host, "tc qdisc del dev eth0 root 2>/dev/null || true");

    /// <summary>Writes about 600 MB on a member.</summary>
    public static Task Load(this Scene scene, string host) => scene.DockerOn(host, ["exec", scene.Patroni(host), .. s_load]);

    /// <summary>Starts <see cref="Load"/>, and does not wait for it.</summary>
    public static Task BeginLoad(this Scene scene, string host) =>
        scene.DockerOn(host, ["exec", "--detach", scene.Patroni(host), .. s_load]);

    /// <summary>Removes what an earlier run wrote, and its files: the room would only come back in the middle of the next one.</summary>
    public static Task RemoveLoad(this Scene scene, string host) =>
        scene.DockerOn(host, "exec", scene.Patroni(host), "psql", "-U", "postgres", "-qc", "DROP TABLE IF EXISTS bulk", "-c", "CHECKPOINT");

    /// <summary>Ends a WAL file that the repository does not take, so that its archiving is under way when the leader stops.</summary>
    /// <exception cref="InvalidOperationException">The file was archived: the repository was never away.</exception>
    public static async Task LeaveWalToArchive(this Scene scene, string host)
    {
        await scene.DockerOn(host, "exec", scene.Patroni(host), "psql", "-U", "postgres", "-qc", "SELECT pg_switch_wal()");
        // Several times what a repository needs that answers.
        await Task.Delay(TimeSpan.FromSeconds(5));
        if (await ArchiveQueue.FilesAsync(scene, host) == 0)
            throw new InvalidOperationException($"the member on {host} archives its WAL although the repository is blocked");
    }

    /// <summary>Fills the disk of a member's data to the last byte.</summary>
    public static Task FillDisk(this Scene scene, string host) =>
        scene.OnHost(
            host,
            $"{OwnDisk}fallocate -l $(($(df --output=avail --block-size=1M /var/lib/patroni | tail -n 1) - 8))M /var/lib/patroni/filler; "
                + "dd if=/dev/zero of=/var/lib/patroni/rest bs=64k status=none 2>/dev/null; "
                + "[ $(df --output=avail --block-size=1K /var/lib/patroni | tail -n 1) -lt 64 ]"
        );

    public static Task EmptyDisk(this Scene scene, string host) =>
        scene.OnHost(host, "rm -f /var/lib/patroni/filler /var/lib/patroni/rest");

    /// <summary>Whoever writes to the disk of a member's data waits, and cannot be killed.</summary>
    public static Task FreezeDisk(this Scene scene, string host) => scene.OnHost(host, $"{OwnDisk}fsfreeze --freeze /var/lib/patroni");

    public static Task ThawDisk(this Scene scene, string host) => scene.OnHost(host, "fsfreeze --unfreeze /var/lib/patroni");

    /// <summary>Slows the writes of an etcd down, by its control group.</summary>
    public static Task SlowDiskOfEtcd(this Scene scene, string host, bool slow) =>
        scene.OnHost(
            host,
            // 0 takes the limit away. The device is the one on which the volumes lie.
            $"for group in $(find /sys/fs/cgroup -type d -name '{scene.EtcdOn(host)}' -path '*blkio*'); do "
                + $"echo \"$(mountpoint --fs-devno /var/lib/docker) {(slow ? SlowDisk : 0)}\" >$group/blkio.throttle.write_iops_device; "
                + "done"
        );

    /// <summary>Further machines that connect to every port of every host and never say who they are.</summary>
    public static async Task<IAsyncDisposable> FloodAsync(this Scene scene)
    {
        LabAddresses addresses = await LabAddresses.Add(scene.Lab, 3);
        IPEndPoint[] ports =
        [
            .. scene.Hosts.SelectMany(h => scene.Ports.Select(p => new IPEndPoint(IPAddress.Parse(scene.Lab.AddressOf(h)), p))),
        ];
        return new SilentClients(addresses, Flood.Start(addresses.All, ports, count: 50, halfOpen: false));
    }

    private sealed class SilentClients(LabAddresses addresses, Flood flood) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await flood.DisposeAsync();
            await addresses.DisposeAsync();
        }
    }
}
