using System.CommandLine;
using System.Globalization;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Workflows.Repair;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Commands;

/// <summary>Shows every certificate that containers of the cluster have.</summary>
internal static class CertsCommand
{
    private const string Renew = "renew";
    private const string RotateAuthority = "rotate-ca";

    private static readonly Argument<string?> s_action = new("action")
    {
        Description =
            $"{Renew}: issue new keys and certificates from the same CA. {RotateAuthority}: replace the CA, which takes two runs. "
            + "Default: list the certificates.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Argument<string[]> s_names = new("name")
    {
        Description = "Certificates to renew, such as pgbouncer. Default: all except the CA certificate.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    static CertsCommand() => s_action.AcceptOnlyFromAmong(Renew, RotateAuthority);

    public static CommandDefinition Definition { get; } =
        new(
            "certs",
            "List or renew the TLS certificates, or rotate the CA. Affected services restart one at a time. Rerun the command to "
                + "resume an interrupted renewal or rotation.",
            static (context, parsed, cancel) => RunAsync(context, parsed.GetValue(s_action), parsed.GetValue(s_names) ?? [], cancel)
        )
        {
            Guard = new(true, InMaintenance.Refused, false, "Patroni would not start PostgreSQL on a restarted member")
            {
                Operation = OperationKind.Rotation,
                Repairs = RepairScope.Infrastructure,
            },
            Arguments = [s_action, s_names],
            Options = [GuardOptions.ConfirmLosses, GuardOptions.DryRun],
            LesserGuard = static parsed =>
                parsed.GetValue(s_action) switch
                {
                    null => CommandGuard.Reads,
                    RotateAuthority => Definition!.Guard with { Repairs = RepairScope.NewCa },
                    _ => null,
                },
            Examples =
            [
                "certs                                list certificates and expiration dates",
                "certs renew                          renew all except the CA certificate",
                "certs renew pgbouncer postgresql     renew only these two",
                "certs rotate-ca                      rotate the CA",
            ],
        };

    private static async Task<ExitCode> RunAsync(CommandContext context, string? action, string[] names, CancellationToken cancel)
    {
        if (action is null)
            return await RunAsync(context, cancel);
        if (action == RotateAuthority && names.Length > 0)
            throw DeployException.BadUsage(
                "'certs rotate-ca' reissues all certificates and does not accept names.",
                "Omit the certificate names."
            );
        if (context.Repairs.Count > 0)
            await ClusterRecovery.WaitAsync(context, "The cluster is repaired", cancel);
        // A rolling restart would only repeat the repair.
        if (
            context.Repairs.Contains(action == Renew ? RepairStep.Renewal : RepairStep.CaReplacement)
            && await UnfinishedOperation.FindAsync(context, OperationKind.Rotation, cancel) is null
        )
            return OperationOutput.Write(context, [], static () =>
                ("certificates", "the expired certificates were replaced", new object())
            );
        return action == Renew
            ? await SecretsCommand.RotateAsync(context, new CertificateRenewal(context, names), cancel)
            : await RotateCaAsync(context, cancel);
    }

    public static Task<ExitCode> RotateCaAsync(CommandContext context, CancellationToken cancel)
    {
        CaRotation rotation = new(context);
        return OperationOutput.RunAsync(context, rotation, _ => CaResult(context, rotation), cancel);
    }

    private static (string, string, object) CaResult(CommandContext context, CaRotation rotation)
    {
        Authorities trusted = Authorities.ReadLocal(context);
        bool ended = trusted.Count == 1;
        var json = new
        {
            Ended = ended,
            Authority = trusted.Path,
            Services = ended ? [] : rotation.Clients.Select(static c => c.Service),
        };
        if (ended)
            return (
                "CA",
                "the rotation is complete, and only the new CA is trusted. Clients that trust both CAs need no change. Give "
                    + $"{trusted.Path} to new clients, and store ca.key securely.",
                json
            );
        context.Report.Good("CA", "the cluster now trusts both the old and the new CA, and still uses certificates from the old CA");
        string[] holders =
        [
            "every application, as its root certificate",
            .. context.Topology.Monitoring is { Prometheus: null } ? ["Prometheus, next to prometheus.yml"] : Array.Empty<string>(),
            "other operators and pipelines, with the rest of the secrets directory",
        ];
        foreach (string holder in holders)
            context.Report.Line("copy", $"{trusted.Path} to {holder}");
        foreach ((_, _, string command) in rotation.Clients)
            context.Report.Line("run", command);
        return ("then", "run 'certs rotate-ca' again to reissue all certificates and stop trusting the old CA", json);
    }

    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        IReadOnlyList<ClusterCertificate> all = await CertificateProbe.ReadAsync(context, cancel);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        context.Report.Json(
            all.Select(c => new
            {
                c.File,
                c.Secret,
                c.Holders,
                c.Subject,
                c.Issuer,
                c.Names,
                c.Ends,
                Due = c.IsDue(now),
            })
        );
        if (context.Options.Json)
            return ExitCode.Success;
        context.Report.Table(
            "Certificates",
            ["certificate", "expires", "used by", "issuer", "names"],
            all.Select(static c =>
                new[]
                {
                    c.File,
                    c.Ends.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
                    string.Join(", ", c.Holders),
                    c.Issuer,
                    c.Names.Count > 0 ? string.Join(", ", c.Names) : c.Subject,
                }
            )
        );
        CertificateProbe.Warn(context.Report, context.Topology, all);
        return ExitCode.Success;
    }
}
