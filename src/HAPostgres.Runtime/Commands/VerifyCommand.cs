using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Status;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands;

/// <summary>Checks that the cluster works and is what the manifest says. Every check runs, whatever the others find.</summary>
internal static class VerifyCommand
{
    public static CommandDefinition Definition { get; } =
        new(
            "verify",
            "Check that the cluster works and runs with the manifest's settings.",
            static (context, _, cancel) => RunAsync(context, cancel)
        )
        {
            Guard = CommandGuard.Reads,
            Examples =
            [
                "verify                               run all checks",
                "verify --json                        print the results as JSON",
            ],
        };

    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        IReadOnlyList<Check> checks = await context.Report.StepAsync("verify", () => ChecksAsync(context, cancel), Passed);
        bool passed = Passed(checks);
        if (context.Options.Json)
            context.Report.Json(
                new
                {
                    cluster = context.Topology.Name,
                    passed,
                    checks,
                }
            );
        else
            context.Report.Table(
                $"Checks for {context.Topology.Name}",
                ["check", "result", "details"],
                CheckGroups.Of(checks).Select(static c => new[] { c.Name, c.Passed ? "pass" : "FAIL", c.Detail })
            );
        if (passed)
            context.Report.Good("verify", $"all {checks.Count} checks passed");
        else
            context.Report.Bad(
                "verify",
                $"{checks.Count(static c => !c.Passed)} of {checks.Count} checks failed: "
                    + $"{string.Join(", ", checks.Where(static c => !c.Passed).Select(static c => c.Name))}"
            );
        return passed ? ExitCode.Success : ExitCode.Failed;
    }

    private static bool Passed(IReadOnlyList<Check> checks) => checks.All(static c => c.Passed);

    public static async Task<IReadOnlyList<Check>> ChecksAsync(CommandContext context, CancellationToken cancel)
    {
        Database database = new(context);
        IReadOnlyList<SwarmNode> nodes = [.. (await context.Swarm.NodesAsync(cancel)).Where(static n => n.Ready)];
        Observation<ClusterView> members = context.Topology.StandbyOf is null
            ? Observation.NotYet<ClusterView>()
            : await context.Observer.LookAsync(cancel);
        bool follows = members.IsSeen(out ClusterView? view, out _) && view.IsStandby;
        // One after the other: while several one-shot services start, a login on a small host takes longer than a pooler waits for it.
        return
        [
            .. await GroupAsync("patroni", () => MembershipChecks.RunAsync(context, cancel), cancel),
            .. await GroupAsync("ports", () => PortsAsync(context, cancel), cancel),
            .. await GroupAsync("etcd", () => EtcdAsync(context, cancel), cancel),
            .. await GroupAsync(
                "data",
                () =>
                    follows
                        ? new StandbyChecks(context, database, nodes).RunAsync(cancel)
                        : new DataChecks(context, database, nodes).RunAsync(cancel),
                cancel
            ),
            .. await GroupAsync("history", () => HistoryAsync(context, members, follows, cancel), cancel),
            .. await GroupAsync("settings", () => new SettingsChecks(context, database, nodes).RunAsync(cancel), cancel),
            .. await GroupAsync(DeclaredObjects.Name, async () => [await DeclaredObjects.CheckAsync(context, cancel)], cancel),
            .. await GroupAsync("certificates", async () => [await CertificatesAsync(context, cancel)], cancel),
            // pgBackRest checks no archive without a primary.
            .. follows ? [] : await GroupAsync("archive", () => ArchiveCheck.RunAsync(context, cancel), cancel),
        ];
    }

    private static async Task<IReadOnlyList<Check>> HistoryAsync(
        CommandContext context,
        Observation<ClusterView> members,
        bool follows,
        CancellationToken cancel
    ) => follows ? [StandbyChecks.History(context.Topology, await FollowedHistory.LookAsync(context, members, cancel))] : [];

    /// <summary>What one group is refused is a failure of its own, and ends none of the others.</summary>
    internal static async Task<IReadOnlyList<Check>> GroupAsync(
        string name,
        Func<Task<IReadOnlyList<Check>>> checks,
        CancellationToken cancel
    ) =>
        (await Observation.OfAsync(checks, cancel)).IsSeen(out IReadOnlyList<Check>? results, out string? reason)
            ? results
            : [new Check(name, false, $"could not be read: {reason}")];

    private static async Task<IReadOnlyList<Check>> PortsAsync(CommandContext context, CancellationToken cancel) =>
        [.. (await new PublishedPorts(context).CheckAsync(cancel)).Select(Port)];

    private static async Task<IReadOnlyList<Check>> EtcdAsync(CommandContext context, CancellationToken cancel) =>
        [Etcd(await EtcdProbe.LookAsync(context, cancel), context.Topology.Etcd.Quorum)];

    private static async Task<Check> CertificatesAsync(CommandContext context, CancellationToken cancel)
    {
        IReadOnlyList<ClusterCertificate> all = await CertificateProbe.ReadAsync(context, cancel);
        CertificateProbe.Warn(context.Report, context.Topology, all);
        return Certificates(all, DateTimeOffset.UtcNow);
    }

    /// <summary>One that ends soon is a warning, and no fault yet.</summary>
    internal static Check Certificates(IReadOnlyList<ClusterCertificate> all, DateTimeOffset now) =>
        new(
            "certificates",
            !all.Any(c => c.HasEnded(now)),
            all.MinBy(static c => c.Ends) is { } first
                ? $"{first.File} {first.End(now)} (earliest of {all.Count})"
                : "no certificates found"
        );

    internal static Check Port(PortResult port) =>
        new(
            $"port {port.Port} on {port.Node}",
            port.State == PortState.Answers,
            port.State switch
            {
                PortState.Answers => $"the {port.Purpose} port responds at {port.Address}",
                PortState.InsideOnly =>
                    $"{port.Purpose} responds inside the swarm, but is unreachable from this machine at {port.Address}: {port.Detail}",
                _ => $"no response from {port.Address}: {port.Detail}",
            }
        );

    internal static Check Etcd(IReadOnlyList<EtcdView> members, int quorum)
    {
        List<string> silent = [.. members.Where(static m => !m.Healthy).Select(static m => m.Name)];
        int healthy = members.Count - silent.Count;
        string detail = $"{healthy} of {members.Count} members healthy";
        if (silent.Count > 0)
            detail += $"; unhealthy: {string.Join(", ", silent)}{(healthy < quorum ? "; no quorum" : "")}";
        string? alarm = EtcdHealth.Alarm(members);
        return new Check("etcd", silent.Count == 0 && alarm is null, alarm is null ? detail : $"{detail}; {alarm}");
    }
}
