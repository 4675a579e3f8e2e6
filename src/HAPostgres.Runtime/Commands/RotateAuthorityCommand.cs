using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Rotation;
using HAPostgres.Runtime.Commands.Setup;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands;

/// <summary>
/// Gives a running cluster another authority, in two runs. The first makes everything trust both. Then clients get the file with both; the
/// second replaces all certificates and leaves the new authority alone.
/// </summary>
internal static class RotateAuthorityCommand
{
    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        SecretFile authority = context.Topology.Secrets.Single(static s => s.Key == ClusterCertificate.Authority);
        IReadOnlyList<SecretFile> pairs = CertificateChoice.Of(context, []);
        CertificateChoice.RefuseGiven(context, [authority]);
        await RefuseFollowersAsync(context, cancel);
        SecretRotation rotation = new(context);
        if (!(await rotation.EndBegunAsync(authority: true, cancel)).Contains(authority))
        {
            Authorities trusted = Authorities.ReadLocal(context);
            IReadOnlyList<ClusterCertificate> deployed = await CertificateProbe.ReadAsync(context, cancel);
            trusted.CheckDeployed(deployed);
            Certificates certificates = new(context.Secrets.TlsDirectory, context.Topology);
            string next = context.Secrets.NextTlsDirectory;
            if (trusted.Count == 1)
                await rotation.ChangeAsync([authority], () => certificates.AddAuthority(next), cancel);
            else
            {
                await RefuseClientsAsync(context, authority, cancel);
                context.Report.Confirm(
                    $"Does everybody who connects to {context.Topology.Name} have {trusted.Path}? Others cannot connect any more.",
                    context.Options.Yes
                );
                List<SecretFile> left = [.. SignedByAnother(pairs, deployed, trusted)];
                if (left.Count > 0)
                    await RenewCommand.ChangeAsync(context, rotation, left, cancel);
                left = [.. SignedByAnother(pairs, await CertificateProbe.ReadAsync(context, cancel), trusted)];
                if (left.Count > 0)
                    throw new DeployException(
                        ExitCode.Failed,
                        "Containers still have certificates of the earlier authority "
                            + $"({string.Join(", ", left.Select(static s => s.Key))}), so it stays trusted.",
                        "'certs' shows who holds them. Run 'certs rotate-ca' again: it goes on."
                    );
                await rotation.ChangeAsync([authority], () => certificates.KeepNewest(next), cancel);
            }
        }
        await TellAsync(context, authority, cancel);
        return ExitCode.Success;
    }

    /// <returns>Pairs, each whole, of which containers have a certificate that the newest authority did not sign.</returns>
    private static IEnumerable<SecretFile> SignedByAnother(
        IEnumerable<SecretFile> pairs,
        IReadOnlyList<ClusterCertificate> deployed,
        Authorities trusted
    )
    {
        HashSet<string> files = [.. deployed.Where(c => c.SignedBy != trusted.Keys[0]).Select(static c => c.File)];
        return pairs.Where(s => files.Contains($"{SecretStore.PairOf(s)}.crt"));
    }

    // A standby cluster has its certificates from the same authority, and each of the two verifies the other.
    private static async Task RefuseFollowersAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        if (topology.StandbyOf is { } other)
            throw Refuse($"{topology.Name} and {other.Cluster} have one authority, since one can follow the other (standbyOf).");
        IReadOnlyList<string> others = await Followers.NamesAsync(context, cancel);
        if (others.Count > 0)
            throw Refuse($"{string.Join(", ", others)} streams from {topology.Name}, and is no member of it.");
    }

    private static DeployException Refuse(string why) =>
        new(
            ExitCode.Failed,
            $"{why} With another authority it could not connect any more. Nothing was changed.",
            "Take the standby cluster away first, and set it up again afterwards, with the new ca.crt and ca.key (docs/standby.md)."
        );

    /// <exception cref="DeployException">Services of others have the Swarm secret with the earlier authority alone.</exception>
    private static async Task RefuseClientsAsync(CommandContext context, SecretFile authority, CancellationToken cancel)
    {
        if (await ClientsAsync(context, authority, cancel) is { Count: > 0 } clients)
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{string.Join(", ", clients.Select(static c => c.Service))} could not connect any more: what it mounts has the earlier "
                    + "authority alone. Nothing was changed.",
                string.Join(Environment.NewLine, clients.Select(static c => c.Command))
            );
    }

    private static async Task<IReadOnlyList<(string Service, string Command)>> ClientsAsync(
        CommandContext context,
        SecretFile authority,
        CancellationToken cancel
    )
    {
        SwarmSecrets there = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        string now = there.Find(authority.Name)!.Spec!.Name!;
        Dictionary<string, string> earlier = there.Earlier(authority.Name).ToDictionary(static s => s.ID!, static s => s.Spec!.Name!);
        return
        [
            .. (await context.Swarm.AllServicesAsync(cancel)).SelectMany(s =>
                (s.Spec?.TaskTemplate?.ContainerSpec?.Secrets ?? [])
                    .Where(m => earlier.ContainsKey(m.SecretID!))
                    .Select(m =>
                        (
                            s.Spec!.Name!,
                            $"docker service update --secret-rm {earlier[m.SecretID!]} --secret-add source={now},target={m.File?.Name} "
                                + $"{s.Spec.Name}"
                        )
                    )
            ),
        ];
    }

    private static async Task TellAsync(CommandContext context, SecretFile authority, CancellationToken cancel)
    {
        Authorities trusted = Authorities.ReadLocal(context);
        bool ended = trusted.Count == 1;
        IReadOnlyList<(string Service, string Command)> clients = ended ? [] : await ClientsAsync(context, authority, cancel);
        context.Report.Json(
            new
            {
                Ended = ended,
                Authority = trusted.Path,
                Services = clients.Select(static c => c.Service),
            }
        );
        if (ended)
        {
            context.Report.Good(
                "authority",
                $"only the new one is trusted. Clients that have the file with both need nothing; give new ones {trusted.Path}, and keep "
                    + "ca.key in a safe place"
            );
            return;
        }
        context.Report.Good(
            "authority",
            "the cluster trusts the earlier one and the new one; its certificates are still the earlier one's"
        );
        string[] holders =
        [
            "every application, as its root certificate",
            .. context.Topology.Monitoring is { Prometheus: null } ? ["Prometheus, beside prometheus.yml"] : Array.Empty<string>(),
            "other operators and pipelines, with the rest of the secrets directory",
        ];
        foreach (string holder in holders)
            context.Report.Line("give", $"{trusted.Path} to {holder}");
        foreach ((_, string command) in clients)
            context.Report.Line("give", command);
        context.Report.Line(
            "then",
            "run 'certs rotate-ca' again: it replaces all certificates, and ends the trust in the earlier authority"
        );
    }
}
