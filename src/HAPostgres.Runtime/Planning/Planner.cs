using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Artifacts.Stack;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>From what runs and what the stack asks for to the plan. Knows no engine and no clock.</summary>
internal static class Planner
{
    public static Blocker UnfinishedRotation { get; } =
        new("A password rotation is incomplete. Run 'secrets rotate' to finish it, then deploy again.", null);

    public static Plan Make(ClusterTopology topology, DesiredState desired, ClusterState basis)
    {
        RolloutState state = RolloutState.Of(topology, desired, basis);
        IReadOnlyList<RolloutStep> steps = RolloutSteps.Of(topology, desired, state);
        Effect Restart(string? member) => RolloutSteps.EffectOfRestart(state, steps, member);
        List<Change> changes =
        [
            // The engine lists a deleted test network for some more seconds. A real leftover is deleted without a mention.
            .. Networks(topology, desired, basis)
                .Where(static c => !c.Name.StartsWith(OverlayTest.NetworkPrefix, StringComparison.Ordinal)),
            .. Configs(desired, basis),
            .. ProxyFileChanges.Of(desired, basis),
            .. Secrets(desired, basis),
            .. Labels(topology, basis),
            .. Services(topology, desired, basis, Restart),
            .. EtcdSteps(basis).Select(static s => new Change(Subject.Member, s.Member, s.Describe(), null, null, Effect.Nothing)),
            .. SettingChanges.Of(topology, basis, desired.Dynamic, Restart),
            .. ObjectChanges.Of(topology, basis),
            .. PendingRestarts(basis, Restart),
        ];
        IReadOnlyList<Change> marked = DriftDetection.Mark(changes, topology, desired, basis);
        List<ChangeFinding> findings =
        [
            .. basis.DeployedTopologies.SelectMany(deployed => TopologyChanges.Check(deployed, topology)).Distinct(),
        ];
        return new Plan(
            [.. marked, .. basis.Renewals.IsSeen(out IReadOnlyList<Change>? renewals, out _) ? renewals : []],
            [
                .. findings
                    .Where(static f => f.Rule.Severity == RuleSeverity.Error)
                    .Select(static f => new Blocker($"{f.Message} ({f.Rule.Id})", f.Permission)),
                .. basis.IsStopped ? [new Blocker($"{topology.Name} is stopped. Run 'start' first.", null)] : Array.Empty<Blocker>(),
                .. Uncompared(basis, marked),
                .. Rotating(topology, basis),
                .. ObjectChanges.Blockers(topology, basis),
                .. LostPackages.Blockers(topology, basis),
                .. Blockers(desired, basis, marked),
            ],
            [
                .. findings.Where(static f => f.Rule.Severity != RuleSeverity.Error).Select(static f => $"{f.Message} ({f.Rule.Id})"),
                .. ObjectChanges.Fixed(topology, basis),
                .. SizeChanges.Notes(topology, basis),
                .. LoweredLimits.Notes(topology, basis),
                .. basis.CertificateNotes,
            ],
            [.. basis.UnseenTopologies, .. basis.Unseen, .. basis.Renewals.Unseen("certificate expiration and names")]
        );
    }

    // The rules that protect data compare the manifest with what was deployed; where that is not known, nothing was compared.
    private static IEnumerable<Blocker> Uncompared(ClusterState basis, IReadOnlyList<Change> changes)
    {
        if (basis.UnseenTopologies.Count > 0 && changes.Count > 0)
            yield return new Blocker(
                "The last deployment could not be read, so these changes were not checked for data loss "
                    + $"({string.Join("; ", basis.UnseenTopologies)}). Use the HAPostgres release that deployed the cluster, or a later "
                    + $"release. If you have compared the two manifests yourself, deploy with {Blocker.Unchecked}.",
                Blocker.Unchecked
            );
    }

    // Members with the earlier passwords would be kept out.
    private static IEnumerable<Blocker> Rotating(ClusterTopology topology, ClusterState basis)
    {
        if (basis.Dynamic.IsSeen(out JsonObject? dynamic, out _) && CertificateLogins.AreOpen(dynamic, topology))
            yield return UnfinishedRotation;
    }

    /// <summary>The changes of networks and configs: those that remove are of what no service needs any more.</summary>
    public static IEnumerable<Change> Unused(ClusterTopology topology, DesiredState desired, ClusterState basis) =>
        Networks(topology, desired, basis).Concat(Configs(desired, basis)).Where(static c => c.Removes);

    /// <summary>The services that are created or updated.</summary>
    public static IReadOnlyList<ServiceSpec> Applied(DesiredState desired, ClusterState basis) =>
        [
            .. desired.Services.Where(w =>
                basis.Spec(w.Name!) is not { } there || ServiceChanges.Differences(there, w, desired.Bootstraps).Count > 0
            ),
        ];

    private static IEnumerable<Change> Networks(ClusterTopology topology, DesiredState desired, ClusterState basis)
    {
        string shared = topology.Networks.Application;
        if (!basis.Networks.TryGetValue(shared, out NetworkResponse? application))
            yield return new Change(Subject.Network, shared, "", null, "created by 'setup'", Effect.Nothing);
        else
            // Whoever made it may have chosen the rest.
            foreach (
                (string what, string? from, string? to) in StatedDifferences(
                    application,
                    DesiredState.ApplicationNetwork(topology.Networks)
                )
            )
                yield return new Change(Subject.Network, shared, what, from, to, Effect.DataAtRisk);
        foreach ((string name, NetworksCreateParameters wanted) in desired.Networks)
        {
            if (!basis.Networks.TryGetValue(name, out NetworkResponse? there))
            {
                yield return new Change(Subject.Network, name, "", null, wanted.Driver, Effect.Nothing);
                continue;
            }
            foreach ((string what, string? from, string? to) in Differences(there, wanted))
                yield return new Change(Subject.Network, name, what, from, to, Effect.DataAtRisk);
        }
        foreach (
            NetworkResponse extra in basis.Networks.Values.Where(n =>
                BelongsTo(topology, n.Labels) && !desired.Networks.ContainsKey(n.Name ?? "")
            )
        )
            yield return new Change(Subject.Network, extra.Name ?? "", "", extra.Driver, null, Effect.Nothing);
    }

    private static IEnumerable<(string What, string? From, string? To)> Differences(NetworkResponse there, NetworksCreateParameters wanted)
    {
        if (there.Driver != wanted.Driver)
            yield return ("driver", there.Driver, wanted.Driver);
        if (there.Internal != wanted.Internal)
            yield return ("internal", Text(there.Internal), Text(wanted.Internal));
        if (wanted.Attachable && !there.Attachable)
            yield return ("attachable", Text(false), Text(true));
        foreach ((string, string?, string?) difference in StatedDifferences(there, wanted))
            yield return difference;
    }

    /// <summary>Of what Docker chooses where nobody else does.</summary>
    private static IEnumerable<(string What, string? From, string? To)> StatedDifferences(
        NetworkResponse there,
        NetworksCreateParameters wanted
    )
    {
        if (!wanted.Attachable && there.Attachable)
            yield return ("attachable", Text(true), Text(false));
        (string? current, string? subnet) = (NetworkAddresses.SubnetOf(there.IPAM), NetworkAddresses.SubnetOf(wanted.IPAM));
        if (subnet is not null && subnet != current)
            yield return ("subnet", current, subnet);
        foreach ((string option, string value) in wanted.Options ?? new Dictionary<string, string>())
        {
            string? found = there.Options?.TryGetValue(option, out string? set) == true ? set : null;
            if (found != value)
                yield return ($"option {option}", found, value);
        }
    }

    // Only what a service that is created or updated refers to; the rest would be made for nobody.
    private static IEnumerable<Change> Configs(DesiredState desired, ClusterState basis)
    {
        foreach (
            string name in desired
                .ConfigsFor(Applied(desired, basis))
                .Where(desired.Configs.ContainsKey)
                .Where(n => !basis.Configs.Contains(n))
        )
            yield return new Change(Subject.Config, name, "", null, $"{desired.Configs[name].Length} bytes", Effect.Nothing);
        HashSet<string> used = [.. desired.ConfigNames, .. DesiredState.MountedBy(basis.Specs), .. basis.RecordedConfigs];
        foreach (string extra in basis.StackConfigs.Where(c => !used.Contains(c)).Order(StringComparer.Ordinal))
            yield return new Change(Subject.Config, extra, "", "unused", null, Effect.Nothing);
    }

    private static IEnumerable<Change> Secrets(DesiredState desired, ClusterState basis) =>
        desired
            .Secrets.Where(s => !basis.Secrets.Contains(s))
            .Order(StringComparer.Ordinal)
            .Select(s => new Change(Subject.Secret, s, "", null, $"created by '{basis.SetupCommand}'", Effect.Nothing));

    private static IEnumerable<Change> Labels(ClusterTopology topology, ClusterState basis)
    {
        foreach ((string label, string value) in NodeLabels.Pinned(topology))
        {
            if (!basis.Nodes.Any(n => n.Label(label) == value))
                yield return new Change(Subject.NodeLabel, $"{label}={value}", "", null, $"set by '{basis.SetupCommand}'", Effect.Nothing);
        }
        foreach (
            (string label, int count) in new[]
            {
                ($"{topology.LabelPrefix}pgbouncer", topology.PgBouncer.Hosts.Count),
                ($"{topology.LabelPrefix}haproxy", topology.HAProxy.Hosts.Count),
            }
        )
        {
            int there = basis.Nodes.Count(n => n.Label(label) == "true");
            if (there != count)
                yield return new Change(Subject.NodeLabel, $"{label}=true", "nodes", $"{there}", $"{count}", Effect.Nothing);
        }
    }

    /// <param name="restart">What the restart of a member causes.</param>
    public static IEnumerable<Change> Services(
        ClusterTopology topology,
        DesiredState desired,
        ClusterState basis,
        Func<string?, Effect> restart
    )
    {
        ServiceChanges changes = new(topology, restart, desired.Bootstraps);
        foreach (ServiceSpec wanted in desired.Services.OrderBy(static s => s.Name, StringComparer.Ordinal))
        {
            if (basis.Spec(wanted.Name!) is not { } there)
                yield return new Change(Subject.Service, wanted.Name!, "", null, wanted.TaskTemplate?.ContainerSpec?.Image, Effect.Nothing);
            else
                foreach (Change change in changes.Of(there, wanted))
                    yield return change;
        }
        HashSet<string> names = [.. desired.Services.Select(static s => s.Name!)];
        foreach (ServiceSpec extra in basis.Specs.Where(s => !names.Contains(s.Name!)))
            yield return new Change(
                Subject.Service,
                extra.Name!,
                "",
                extra.TaskTemplate?.ContainerSpec?.Image,
                null,
                HoldsData(topology, extra) ? Effect.DataAtRisk : Effect.Nothing
            );
    }

    private static IEnumerable<Change> PendingRestarts(ClusterState basis, Func<string?, Effect> restart) =>
        basis.Members.IsSeen(out ClusterView? view, out _)
            ? view
                .Members.Where(static m => m.PendingRestart)
                .Select(m => new Change(Subject.Setting, m.Name, "restart", "waits", "done", restart(m.Name)))
            : [];

    private static IReadOnlyList<EtcdStep> EtcdSteps(ClusterState basis) =>
        basis.EtcdSteps.IsSeen(out IReadOnlyList<EtcdStep>? steps, out _) ? steps : [];

    // What an edit of the manifest would lose the rules between two manifests say; here is what they cannot see.
    private static IEnumerable<Blocker> Blockers(DesiredState desired, ClusterState basis, IReadOnlyList<Change> changes)
    {
        List<Change> unsaid = [.. changes.Where(c => c.Effect == Effect.DataAtRisk && (c.ByHand || basis.DeployedTopologies.Count == 0))];
        foreach (Change change in unsaid.Where(static c => c is { Subject: Subject.Service, Removes: true }))
            yield return new Blocker(
                $"{change.Name} holds data but is not in the manifest. To remove the service and keep its data on the host, deploy with "
                    + "--remove-members.",
                "--remove-members"
            );
        foreach (Change change in unsaid.Where(static c => c is { Subject: Subject.Service, Removes: false }))
            yield return new Blocker(
                $"{change.Name}: {change.What} determines where the data is stored. After this change, the service would start without "
                    + "its data.",
                null
            );
        foreach (Change change in changes.Where(static c => c is { Effect: Effect.DataAtRisk, Subject: Subject.Network }))
            yield return new Blocker($"Cannot change network {change.Name} ({change.What}) while it exists. See docs/networking.md.", null);
        foreach (NetworksCreateParameters missing in desired.Networks.Values.Where(n => !basis.Networks.ContainsKey(n.Name!)))
        {
            if (NetworkAddresses.Conflict(missing, basis.Networks.Values) is { } conflict)
                yield return new Blocker($"{conflict} {NetworkAddresses.Remedy}", null);
        }
    }

    /// <summary>Whether a service mounts what outlives it.</summary>
    public static bool HoldsData(ClusterTopology topology, ServiceSpec service) =>
        (service.TaskTemplate?.ContainerSpec?.Mounts ?? []).Any(m =>
            m is { Type: "bind", ReadOnly: not true, Source: not StatusCollectorService.Engine }
            || (
                m.Type == "volume"
                && m.Source != $"{topology.Name}_{ServiceNames.ProxySocketVolume}"
                && m.Source != $"{topology.Name}_{ServiceNames.StatusVolume}"
                && m.Source != $"{topology.Name}_{UsageRecords.Volume}"
            )
        );

    private static bool BelongsTo(ClusterTopology topology, IDictionary<string, string>? labels) =>
        labels?.TryGetValue(StackLabels.Namespace, out string? stack) == true && stack == topology.Name;

    private static string Text(bool value) => value ? "yes" : "no";
}
