using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The diagnosis of a state. <c>doctor</c>, <c>verify</c>, <c>plan</c> and <c>deploy</c> are views of it.</summary>
internal static class Findings
{
    /// <returns>By severity. Data that could be lost is first, followed by the causes.</returns>
    public static IReadOnlyList<Finding> Of(ClusterTopology manifest, ClusterState state)
    {
        // The first cause explains the symptoms, so each set precedes those that depend on it.
        Rules[] rules =
        [
            new HostRules(manifest, state),
            new SecretRules(manifest, state),
            new NodeRules(manifest, state),
            new HostNetworkRules(manifest, state),
            new NetworkRules(manifest, state),
            new DirectoryRules(manifest, state),
            new ServiceRules(manifest, state),
            new EtcdVolumeRules(manifest, state),
            new EtcdRules(manifest, state),
            new ElectionRules(manifest, state),
            new SettingRules(manifest, state),
            new AccessRules(manifest, state),
            new MemberRules(manifest, state),
            new DatabaseRules(manifest, state),
            new WraparoundRules(manifest, state),
            new BackupRules(manifest, state),
            new ReadRules(manifest, state),
        ];
        List<Finding> all = [.. rules.SelectMany(static r => r.Find())];
        Finding? cause = all.Find(static f => f.Role == FindingRole.Cause) ?? all.Find(static f => f.IsCause);
        return
        [
            .. all.Select(Explained)
                .OrderByDescending(static f => (f.Severity, f.EndangersCommits, f.IsCause, f.Role != FindingRole.Symptom)),
        ];

        Finding Explained(Finding finding) =>
            (finding.Role, cause?.Role) is (FindingRole.Symptom, not null) or (FindingRole.Suspect, FindingRole.Cause)
                ? new(finding.Id, finding.Severity, finding.Where, finding.What)
                {
                    Role = FindingRole.Symptom,
                    Checks = finding.Checks,
                    Cause = cause,
                    Remedy = cause!.Remedy,
                    Command = cause.Command,
                    NeedsPerson = cause.NeedsPerson,
                }
                : finding;
    }

    /// <summary>Merges findings that differ only in their host, member or service. For display only: JSON lists each finding.</summary>
    public static IEnumerable<Finding> Grouped(IEnumerable<Finding> findings) =>
        from finding in findings
        group finding by (finding.Id, finding.Severity, finding.What, Remedy: finding.SharedRemedy ?? finding.Remedy) into same
        let places = same.Select(static f => f.Where).Distinct().ToList()
        select places.Count == 1 ? same.First() : same.First() with { Where = string.Join(", ", places), Remedy = same.Key.Remedy };
}
