using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Rotation;
using HAPostgres.Runtime.Commands.Setup;

namespace HAPostgres.Runtime.Commands;

/// <summary>Replaces certificates and their keys by new ones of the same authority.</summary>
internal static class RenewCommand
{
    /// <param name="names">Of pairs, such as "pgbouncer"; empty for all.</param>
    public static async Task<ExitCode> RunAsync(CommandContext context, IReadOnlyCollection<string> names, CancellationToken cancel)
    {
        IReadOnlyList<SecretFile> asked = CertificateChoice.Of(context, names);
        SecretRotation rotation = new(context);
        IReadOnlyList<SecretFile> ended = await rotation.EndBegunAsync(authority: false, cancel);
        List<SecretFile> others = [.. asked.Except(ended)];
        if (others.Count > 0)
        {
            Authorities authorities = Authorities.ReadLocal(context);
            if (authorities.Count > 1)
                throw new DeployException(
                    ExitCode.PreconditionMissing,
                    $"A CA rotation of {context.Topology.Name} is incomplete, and clients may not trust the new CA yet. Nothing was "
                        + "changed.",
                    "Run 'certs rotate-ca' to finish the rotation, which also renews all certificates."
                );
            authorities.CheckDeployed(await CertificateProbe.ReadAsync(context, cancel));
            await ChangeAsync(context, rotation, others, cancel);
        }
        context.Report.Json(new { Changed = ended.Concat(others).Select(static s => s.Key) });
        return ExitCode.Success;
    }

    /// <param name="chosen">Whole pairs.</param>
    public static async Task ChangeAsync(
        CommandContext context,
        SecretRotation rotation,
        IReadOnlyList<SecretFile> chosen,
        CancellationToken cancel
    )
    {
        IReadOnlyList<string> hosts = Certificates.HostNames(context.Topology, await context.Swarm.NodesAsync(cancel));
        await rotation.ChangeAsync(
            chosen,
            () =>
                new Certificates(context.Secrets.TlsDirectory, context.Topology).Renew(
                    [.. chosen.Select(SecretStore.PairOf).Distinct()],
                    hosts,
                    context.Secrets.NextTlsDirectory
                ),
            cancel
        );
    }
}
