namespace HAPostgres.Runtime.Hosts;

/// <summary>
/// Refuses data that is not this cluster's. Patroni would start a foreign database cluster as its own, or wait for ever for a
/// leader that etcd remembers and no host has.
/// </summary>
internal static class LeftoverData
{
    /// <param name="topology">What the hosts should carry.</param>
    /// <param name="hosts">What they carry.</param>
    /// <param name="deployed">Whether services of the stack exist: then etcd's volumes are theirs, and the data may be on its way.</param>
    public static void Check(ClusterTopology topology, IReadOnlyDictionary<string, HostState> hosts, bool deployed)
    {
        List<(string Host, DirectoryState Directory)> all = [.. hosts.SelectMany(static h => h.Value.Directories.Select(d => (h.Key, d)))];
        List<(string Host, DirectoryState Directory)> found = all.FindAll(static d => d.Directory.HoldsDatabase);
        foreach ((string host, DirectoryState file) in all.Where(static d => d.Directory.Content == "file"))
            throw DeployException.PreconditionMissing($"{file.Path} on host '{host}' is not a directory.", "Move or rename the file.");
        foreach ((string host, DirectoryState directory) in found)
        {
            if (deployed && int.TryParse(directory.Version, out int version) && version < topology.Postgres.Version)
                throw DeployException.PreconditionMissing(
                    $"The manifest specifies PostgreSQL {topology.Postgres.Version}, but host '{host}' has data of version {version}.",
                    "Use 'plan' and 'deploy' for a major upgrade, and finish it before you run this command."
                );
            if (directory.Version != topology.Postgres.Version.ToString(System.Globalization.CultureInfo.InvariantCulture))
                throw Refuse(
                    $"{directory.Path} on host '{host}' contains PostgreSQL {directory.Version} data, but the manifest specifies version "
                        + $"{topology.Postgres.Version}."
                );
            if (directory.Cluster.Length > 0 && directory.Cluster != topology.Patroni.Scope)
                throw Refuse(
                    $"{directory.Path} on host '{host}' contains the data of another cluster, '{directory.Cluster}' (expected "
                        + $"'{topology.Patroni.Scope}')."
                );
            // Patroni neither starts nor replaces such a directory: the member would wait for ever.
            if (directory.System.Length == 0)
                throw Refuse($"{directory.Path} on host '{host}' contains a database cluster whose control file cannot be read.");
        }
        var systems = found.ToLookup(static f => f.Directory.System);
        IEnumerable<string> places = systems.Select(static s => $"{s.Key} on {string.Join(", ", s.Select(static f => f.Host))}");
        if (systems.Count > 1)
            throw Refuse($"The hosts contain data from {systems.Count} different database clusters: {string.Join("; ", places)}.");
        List<string> volumes =
        [
            .. hosts.Where(static h => h.Value.Volumes.Count > 0).Select(static h => $"{string.Join(", ", h.Value.Volumes)} on {h.Key}"),
        ];
        if (!deployed && !topology.IsDevelopment && found.Count == 0 && volumes.Count > 0)
        {
            throw DeployException.PreconditionMissing(
                $"Found etcd volumes from a previous cluster ({string.Join("; ", volumes)}), but no host has its PostgreSQL data. "
                    + "Patroni would wait indefinitely for the previous leader.",
                "If the PostgreSQL data is permanently gone, run 'remove --etcd-volumes', then run this command again."
            );
        }
    }

    private static DeployException Refuse(string message) =>
        new(
            ExitCode.PreconditionMissing,
            message + " Nothing was changed.",
            "If you still need the data, move the directory elsewhere or change patroni.dataDirectory in the manifest. To delete all "
                + "data of this cluster, run 'remove --all-data'."
        );
}
