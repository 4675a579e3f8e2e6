using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>
/// Replaces the CA in two runs. The first makes the cluster trust both CAs. After the clients have the file with both, the second
/// reissues all certificates and removes the old CA.
/// </summary>
internal sealed class CaRotation(CommandContext context) : RotationWorkflow(context)
{
    private Authorities? _trusted;

    private SecretFile Ca => Topology.Secrets.Single(static s => s.Key == ClusterCertificate.Authority);

    /// <summary>Other services that mount an outdated CA certificate, each with the command that updates it.</summary>
    public IReadOnlyList<OutdatedMount> Clients { get; private set; } = [];

    /// <returns>The pairs that are deployed with a certificate that the newest CA did not sign.</returns>
    public static IReadOnlyList<SecretFile> SignedByOldCa(
        ClusterTopology topology,
        IEnumerable<ClusterCertificate> deployed,
        Authorities trusted
    )
    {
        HashSet<string> files = [.. deployed.Where(c => c.SignedBy != trusted.Keys[0]).Select(static c => c.File)];
        return [.. CertificateChoice.Own(topology).Where(s => files.Contains($"{SecretStore.PairOf(s)}.crt"))];
    }

    public override IEnumerable<Confirmation> Confirmations(RotationRound[] state) =>
        _trusted is { Count: > 1, Path: var path }
            ? base.Confirmations(state)
                .Prepend(new($"Do all clients of {Topology.Name} have the updated {path}? Clients without it will be unable to connect."))
            : base.Confirmations(state);

    protected override async Task<IEnumerable<SecretFile>[]> ChooseAsync(SecretChange? resumed, CancellationToken cancel)
    {
        CertificateChoice.RefuseGiven(Context, [.. CertificateChoice.Of(Context, []), Ca]);
        await RefuseFollowersAsync(Context, cancel);
        if (resumed?.Names.ContainsKey(Ca.Key) == true)
            return [];
        _trusted = Authorities.ReadLocal(Context);
        IReadOnlyList<ClusterCertificate> deployed = await CertificateProbe.ReadAsync(Context, cancel);
        _trusted.CheckDeployed(deployed);
        if (_trusted.Count == 1)
            return
            [
                [Ca],
            ];
        await RefuseClientsAsync(Context, Ca, cancel);
        return [SignedByOldCa(Topology, deployed, _trusted).Except(resumed?.Secrets(Topology) ?? []), [Ca]];
    }

    protected override async Task ReportAsync(CancellationToken cancel)
    {
        Clients = await OutdatedMount.FindAsync(Context.Swarm, Topology.Name, [Ca], cancel);
        if (!new Certificates(Context.Secrets.TlsDirectory, Topology).CanSign())
            Context.Report.Warn(
                "CA",
                "this machine lacks the private key of the new CA, which is never stored in the swarm. Before certificates are issued, "
                    + "copy tls/next/ca.key (or tls/ca.key, if that is missing) from the machine that started the rotation to "
                    + Context.Secrets.TlsDirectory
            );
    }

    // A standby cluster has its certificates from the same authority, and each of the two verifies the other.
    private static async Task RefuseFollowersAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        if (topology.StandbyOf is { } other)
            throw Refuse($"{topology.Name} and {other.Cluster} share a CA for replication (standbyOf).");
        IReadOnlyList<string> others = await Followers.NamesAsync(context, cancel);
        if (others.Count > 0)
            throw Refuse($"{topology.Name} has replication clients that are not members: {string.Join(", ", others)}.");
    }

    private static DeployException Refuse(string why) =>
        new(
            ExitCode.Failed,
            $"{why} Rotating the CA would break replication. Nothing was changed.",
            "Remove the standby cluster first. After the rotation, set it up again with the new ca.crt and ca.key (docs/standby.md)."
        );

    /// <exception cref="DeployException">Services of others have the Swarm secret with the earlier authority alone.</exception>
    private static async Task RefuseClientsAsync(CommandContext context, SecretFile authority, CancellationToken cancel)
    {
        if (await OutdatedMount.FindAsync(context.Swarm, context.Topology.Name, [authority], cancel) is { Count: > 0 } clients)
            throw DeployException.PreconditionMissing(
                "These services mount only the old CA certificate and would be unable to connect: "
                    + $"{string.Join(", ", clients.Select(static c => c.Service))}. Nothing was changed.",
                string.Join(Environment.NewLine, clients.Select(static c => c.Command))
            );
    }
}
