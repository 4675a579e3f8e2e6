using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The diagnosis of a state. <c>doctor</c>, <c>verify</c>, <c>plan</c> and <c>deploy</c> are views of it.</summary>
internal static class Findings
{
    /// <returns>By severity. Data that could be lost is first, followed by the causes.</returns>
    public static IReadOnlyList<Finding> Of(ClusterTopology manifest, ClusterState state)
    {
        // If several causes can explain a symptom, the first one is used. Each set therefore precedes those that depend on it.
        Rules[] rules =
        [
            new TemporaryFileRules(manifest, state),
            new HostRules(manifest, state),
            new SecretRules(manifest, state),
            new NodeRules(manifest, state),
            new EngineRules(manifest, state),
            new HostNetworkRules(manifest, state),
            new NetworkRules(manifest, state),
            new DirectoryRules(manifest, state),
            new ServiceRules(manifest, state),
            new EtcdVolumeRules(manifest, state),
            new EtcdRules(manifest, state),
            new ElectionRules(manifest, state),
            new NameRules(manifest, state),
            new SettingRules(manifest, state),
            new AccessRules(manifest, state),
            new ReplayRules(manifest, state),
            new ServerRules(manifest, state),
            new MemberRules(manifest, state),
            new PortRules(manifest, state),
            new LockRules(manifest, state),
            new ConnectionRules(manifest, state),
            new RejectionRules(manifest, state),
            new DatabaseRules(manifest, state),
            new SlotRules(manifest, state),
            new CrashRules(manifest, state),
            new WraparoundRules(manifest, state),
            new BackupRules(manifest, state),
            new HostSizeRules(manifest, state),
            new ReadRules(manifest, state),
        ];
        List<Finding> all = [.. rules.SelectMany(static r => r.Find())];
        Causes causes = new(state.Running(manifest), state);
        return
        [
            .. all.Select(Explained)
                .OrderByDescending(static f => (f.Severity, f.EndangersCommits, f.IsCause, f.Role != FindingRole.Symptom)),
        ];

        Finding Explained(Finding finding) =>
            CauseOf(finding) is { } cause
                ? new(finding.Id, finding.Severity, finding.Where, finding.What)
                {
                    Subject = finding.Subject,
                    Role = FindingRole.Symptom,
                    Checks = finding.Checks,
                    Cause = cause,
                    Remedy = cause.Remedy,
                    Command = cause.Command,
                    NeedsPerson = cause.NeedsPerson,
                }
                : finding;

        Finding? CauseOf(Finding finding) =>
            finding.Role switch
            {
                FindingRole.Suspect => First(FindingRole.Cause, finding),
                FindingRole.Symptom => First(FindingRole.Cause, finding)
                    ?? (First(FindingRole.Suspect, finding) is { } suspect ? CauseOf(suspect) ?? suspect : null),
                _ => null,
            };

        Finding? First(FindingRole role, Finding symptom) => all.Find(f => f.Role == role && causes.CanExplain(f, symptom));
    }

    /// <summary>Merges findings that differ only in their host, member or service. For display only: JSON lists each finding.</summary>
    public static IEnumerable<Finding> Grouped(IEnumerable<Finding> findings) =>
        from finding in findings
        group finding by KeyOf(finding) into same
        let places = same.Select(static f => f.Where).Distinct().ToList()
        select places.Count == 1 ? same.First() : same.First() with { Where = string.Join(", ", places), Remedy = same.Key.Remedy };

    /// <summary>The symptoms of a finding that <see cref="Grouped"/> has returned.</summary>
    public static IEnumerable<Finding> SymptomsOf(Finding group, IEnumerable<Finding> findings) =>
        Grouped(findings.Where(f => f.Cause is { } cause && KeyOf(cause) == KeyOf(group)));

    private static (string Id, Severity Severity, string What, string Remedy) KeyOf(Finding finding) =>
        (finding.Id, finding.Severity, finding.What, finding.SharedRemedy ?? finding.Remedy);
}
