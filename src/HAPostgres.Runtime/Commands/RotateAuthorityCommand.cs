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
                    $"Do all clients of {context.Topology.Name} have the updated {trusted.Path}? Clients without it will be unable "
                        + "to connect.",
                    context.Options.Yes
                );
                List<SecretFile> left = [.. SignedByAnother(pairs, deployed, trusted)];
                if (left.Count > 0)
                    await RenewCommand.ChangeAsync(context, rotation, left, cancel);
                left = [.. SignedByAnother(pairs, await CertificateProbe.ReadAsync(context, cancel), trusted)];
                if (left.Count > 0)
                    throw new DeployException(
                        ExitCode.Failed,
                        "The old CA remains trusted because containers still use its certificates: "
                            + $"{string.Join(", ", left.Select(static s => s.Key))}.",
                        "Run 'certs' to see which services use them. Run 'certs rotate-ca' again to continue."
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
        if (await ClientsAsync(context, authority, cancel) is { Count: > 0 } clients)
            throw new DeployException(
                ExitCode.PreconditionMissing,
                "These services mount only the old CA certificate and would be unable to connect: "
                    + $"{string.Join(", ", clients.Select(static c => c.Service))}. Nothing was changed.",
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
                "CA",
                "the rotation is complete, and only the new CA is trusted. Clients that trust both CAs need no change. Give "
                    + $"{trusted.Path} to new clients, and store ca.key securely."
            );
            return;
        }
        context.Report.Good("CA", "the cluster now trusts both the old and the new CA, and still uses certificates from the old CA");
        string[] holders =
        [
            "every application, as its root certificate",
            .. context.Topology.Monitoring is { Prometheus: null } ? ["Prometheus, next to prometheus.yml"] : Array.Empty<string>(),
            "other operators and pipelines, with the rest of the secrets directory",
        ];
        foreach (string holder in holders)
            context.Report.Line("copy", $"{trusted.Path} to {holder}");
        foreach ((_, string command) in clients)
            context.Report.Line("run", command);
        context.Report.Line("then", "run 'certs rotate-ca' again to reissue all certificates and stop trusting the old CA");
    }
}
