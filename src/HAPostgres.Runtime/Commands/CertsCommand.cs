using System.CommandLine;
using System.Globalization;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Commands;

/// <summary>Shows every certificate that containers of the cluster have.</summary>
internal static class CertsCommand
{
    private const string Renew = "renew";
    private const string RotateAuthority = "rotate-ca";

    private static readonly Argument<string?> s_action = new("action")
    {
        Description =
            $"{Renew}: sign new certificates for new keys, by the same authority. {RotateAuthority}: replace the authority, in two runs. "
            + "Without one, the certificates are shown.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Argument<string[]> s_names = new("name")
    {
        Description = $"For {Renew}: certificates, such as pgbouncer. Default: all but the authority's.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    static CertsCommand() => s_action.AcceptOnlyFromAmong(Renew, RotateAuthority);

    public static CommandDefinition Definition { get; } =
        new(
            "certs",
            "Show the cluster's certificates: who holds each, for which names, until when. Or replace them, member by member; a change "
                + "that was cut short goes on where it was.",
            static (context, parsed, cancel) =>
                (parsed.GetValue(s_action), parsed.GetValue(s_names) ?? []) switch
                {
                    (Renew, var names) => RenewCommand.RunAsync(context, names, cancel),
                    (RotateAuthority, []) => RotateAuthorityCommand.RunAsync(context, cancel),
                    (RotateAuthority, _) => throw new DeployException(
                        ExitCode.BadUsage,
                        "Another authority signs all certificates anew, and names are given.",
                        "Leave them away."
                    ),
                    _ => RunAsync(context, cancel),
                }
        )
        {
            Guard = new(true, InMaintenance.Refused, false, "Patroni does not start the PostgreSQL of a member that was restarted"),
            Arguments = [s_action, s_names],
            LesserGuard = static parsed => parsed.GetValue(s_action) is null ? CommandGuard.Reads : null,
            Examples =
            [
                "certs                                who holds what, until when",
                "certs renew                          all but the authority's",
                "certs renew pgbouncer postgresql     those that clients of a new host meet",
                "certs rotate-ca                      another authority",
            ],
        };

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
            ["certificate", "ends", "held by", "signed by", "names"],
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
