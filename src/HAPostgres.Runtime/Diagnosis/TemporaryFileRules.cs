using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Temporary files must not fill a member's disk.</summary>
internal sealed class TemporaryFileRules(ClusterTopology manifest, ClusterState state) : ActivityRules(manifest, state)
{
    public override IEnumerable<Finding> Find() =>
        from host in State.KnownHosts
        from filled in FilledDisks(host)
        select Of(filled.Member, host, filled.Disk, Members[filled.Member].Temporary);

    /// <summary>The data directories on a host whose disks the members' temporary files fill.</summary>
    public IEnumerable<(string Member, DiskUse Disk)> FilledDisks(HostFacts host) =>
        from member in Deployed.Patroni.Members
        where Members.ContainsKey(member.Name) && State.Hosts.GetValueOrDefault(member.Host)?.Known == host
        from disk in host.Disks.Where(d => d.Path == member.DataDirectory).Take(1)
        where Fill(disk, Members[member.Name].Temporary.Sum(static f => f.Bytes))
        select (member.Name, disk);

    /// <summary>The files must take 5% of a nearly full disk, or at least 1% and more than is still free.</summary>
    private static bool Fill(DiskUse disk, long bytes) =>
        disk.Space >= HostRules.NearlyFull && 100.0 * bytes / disk.Bytes >= Math.Clamp(100 - disk.Space, 1, 5);

    private Finding Of(string member, HostFacts host, DiskUse disk, IReadOnlyList<TemporaryFiles> files)
    {
        (Backend writer, long bytes) = files[0];
        string what =
            $"temporary files of {member} take {Size(files.Sum(static f => f.Bytes))} of the disk that holds {disk.Path}, "
            + $"which is {disk.Space}% full. {Size(bytes)} belong to {Describe(writer)}";
        Finding finding = new("temporary-files", disk.Space >= HostRules.Full ? Severity.Problem : Severity.Warning, host.Node, what);
        // An idle session keeps the files of its cursors, so a cancellation would not be enough.
        return RunOn(
                member,
                finding.As(FindingRole.Cause),
                "To end the session and delete its files",
                $"SELECT pg_terminate_backend({writer.Pid})"
            )
            .Advise("To limit the files of each process, set temp_file_limit in postgres.parameters.");
    }
}
