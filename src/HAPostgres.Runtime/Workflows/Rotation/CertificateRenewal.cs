using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>Issues new keys and certificates from the same CA.</summary>
/// <param name="names">Pairs, such as "pgbouncer"; empty for all.</param>
internal sealed class CertificateRenewal(CommandContext context, IReadOnlyCollection<string> names) : RotationWorkflow(context)
{
    protected override Task<IEnumerable<SecretFile>[]> ChooseAsync(SecretChange? resumed, CancellationToken cancel)
    {
        SecretFile[] chosen = [.. CertificateChoice.Of(Context, names).Except(resumed?.Secrets(Topology) ?? [])];
        if (chosen.Length > 0 && Authorities.ReadLocal(Context).Count > 1)
            throw DeployException.PreconditionMissing(
                $"A CA rotation of {Topology.Name} is incomplete, and clients may not trust the new CA yet. Nothing was changed.",
                "Run 'certs rotate-ca' to finish the rotation, which also renews all certificates."
            );
        return Task.FromResult<IEnumerable<SecretFile>[]>([chosen]);
    }
}
