using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Reads <see cref="Evidence"/>. No read waits for a leader or a quorum, and a healthy cluster needs only one probe.</summary>
internal sealed class EvidenceReader(CommandContext context)
{
    /// <summary>Otherwise they are read only if they may have expired.</summary>
    public bool AlwaysReadsCertificates { get; init; }

    /// <summary>These roles have no automatic repair, and require a job if a member lacks their current passwords.</summary>
    public bool ChecksApplicationRoles { get; init; }

    /// <param name="members">False to read only what the managers know, and the certificates.</param>
    public async Task<Evidence> ReadAsync(bool members, IReadOnlyList<UnfinishedOperation> unfinished, CancellationToken cancel)
    {
        ClusterState swarm = await new StackReader(context).ReadSwarmAsync(cancel);
        Evidence evidence = new(swarm.DeployedTopologies is [var deployed] ? deployed : context.Topology, swarm, unfinished);
        if (swarm.Services.Count == 0)
            return evidence;
        bool expired = CertificateFaults.Vital.Any(f => DueCertificates.ReadLocal(context, f)?.HasEnded(DateTimeOffset.UtcNow) == true);
        // An interrupted repair has replaced the local copies, but not all mounted ones.
        bool replaced = swarm
            .Specs.SelectMany(static s => s.TaskTemplate?.ContainerSpec?.Secrets ?? [])
            .Any(m => m.File?.Name?.EndsWith(".crt", StringComparison.Ordinal) == true && !swarm.Secrets.Contains(m.SecretName!));
        if (expired || replaced || AlwaysReadsCertificates)
            evidence = await WithCertificatesAsync(evidence, cancel);
        if (
            !members
            || evidence.IsOffline
            || CertificateFaults.StopsCluster(evidence)
            || ServiceFaults.HostsWithoutImages(evidence).Length > 0
        )
            return evidence;

        Task<Observation<ClusterView>> view = Observation.TryAsync(() => context.Observer.LookAsync(cancel), cancel);
        if (swarm.MembersRun(evidence.Deployed))
            evidence = evidence with
            {
                Access = await Observation.OfAsync(
                    () =>
                        ServerAccess.ReadAsync(
                            context,
                            evidence.Deployed,
                            ChecksApplicationRoles ? RolePassword.All(evidence.Deployed) : RolePassword.Own(evidence.Deployed),
                            cancel
                        ),
                    cancel
                ),
            };
        // Patroni responds slowly during an outage, so the inspection does not wait for it.
        SwarmService[] failing =
        [
            .. evidence
                .Members(MemberKind.Patroni)
                .Where(m => evidence.Servers.All(s => s.Name != m.Name || evidence.IsImpaired(s)))
                .Select(static m => m.Service)
                .Union(swarm.Services.Where(Evidence.LacksTasks)),
        ];
        if (failing.Length > 0)
            evidence = await InspectAsync(evidence, failing, cancel);
        evidence = evidence with { State = evidence.State with { Members = await view } };
        SwarmService[] idle = [.. evidence.Members(MemberKind.Patroni).Where(m => !evidence.Serves(m.Name)).Select(static m => m.Service)];
        return failing.Length == 0 && idle.Length > 0 ? await InspectAsync(evidence, idle, cancel) : evidence;
    }

    private async Task<Evidence> InspectAsync(Evidence evidence, SwarmService[] suspects, CancellationToken cancel)
    {
        Task<Evidence> certificates = WithCertificatesAsync(evidence, cancel);
        Task<Observation<string>> configuration = !evidence.State.IsEtcdDown(evidence.Deployed)
            ? Observation.OfAsync(() => new EtcdAdministration(context).GetAsync(evidence.ConfigurationKey, cancel), cancel)
            : Task.FromResult(evidence.Configuration);
        var hosts = Task.WhenAll(evidence.Deployed.Hosts.Select(async h => (h.Name, State: await ProbeAsync(evidence, h.Name, cancel))));
        var errors = Task.WhenAll(
            suspects.Select(async s =>
                (
                    Name: ServiceKinds.KeyOf(evidence.Deployed, s.Spec!.Name!),
                    Text: await StartupError.ReadAsync(context.Swarm, evidence, s, cancel)
                )
            )
        );
        await Task.WhenAll(certificates, configuration, hosts, errors);
        return await certificates with
        {
            Configuration = await configuration,
            Hosts = (await hosts).Where(static h => h.State is not null).ToDictionary(static h => h.Name, static h => h.State!),
            Errors = (await errors).Where(static e => e.Text is not null).ToDictionary(static e => e.Name, static e => e.Text!),
        };
    }

    private async Task<Evidence> WithCertificatesAsync(Evidence evidence, CancellationToken cancel) =>
        evidence with
        {
            State = evidence.State with
            {
                Certificates = await Observation.OfAsync(() => CertificateProbe.ReadAsync(context, cancel), cancel),
            },
        };

    private async Task<HostState?> ProbeAsync(Evidence evidence, string host, CancellationToken cancel)
    {
        if (evidence.NodeOf(host) is not { UnreachableAt: null } node)
            return null;
        var probe = await Observation.OfAsync(() => HostProbe.RunAsync(context, evidence.Deployed, host, node, cancel), cancel);
        return probe.IsSeen(out HostState? state, out _) ? state : null;
    }
}
