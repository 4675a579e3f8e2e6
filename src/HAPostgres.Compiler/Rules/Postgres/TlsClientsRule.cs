using HAPostgres.Parameters;
using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class TlsClientsRule : Rule
{
    public static readonly RuleDescriptor Finding = new("HAPG3052", "A TLS parameter rejects common clients", RuleSeverity.Warning);

    private static readonly string[] s_curves = ["prime256v1", "secp384r1", "secp521r1"];

    private static readonly string[] s_groups = [.. s_curves, "secp256r1", "P-256", "P-384", "P-521", "X25519", "DEFAULT"];

    public override RuleDescriptor Descriptor => Finding;

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        bool onlyTls12 = postgres.Setting("ssl_max_protocol_version") == "TLSv1.2";
        if (postgres.Setting("ssl_min_protocol_version") != "TLSv1.3" && TlsFailureRule.HasDefaultCertificate(context))
            Check("ssl_ciphers", value => CipherList.Evaluate(value, OwnImages.UsesDebian12(context.Topology)) switch
                {
                    { SupportsEcdsa: false } =>
                        "selects no cipher that works with the server's ECDSA certificate. Clients that use TLS 1.2 cannot connect "
                            + "to PostgreSQL",
                    { SupportsPooler: false } when onlyTls12 =>
                        "selects no ECDSA cipher with AES-GCM or ChaCha20. PgBouncer cannot connect to PostgreSQL, because "
                            + "ssl_max_protocol_version is TLSv1.2",
                    _ => null,
                });
        if (postgres.Version < 18)
        {
            Check("ssl_ecdh_curve", static value =>
                s_curves.Contains(value)
                    ? null
                    : "is not a curve that common clients offer. Either OpenSSL ignores it, or all TLS connections fail"
            );
            return;
        }
        Check("ssl_groups", static value =>
            Overlaps(TlsFailureRule.Items(value, ':', '/').Select(static g => g.TrimStart('*', '?')), s_groups)
                ? null
                : "omits X25519 and the NIST curves. Most clients offer no other group, so they cannot connect"
        );
        if (!onlyTls12)
            Check("ssl_tls13_ciphers", static value =>
                value.Length == 0 || Overlaps(TlsFailureRule.Items(value, ':'), OpenSslNames.CommonSuites)
                    ? null
                    : "omits the AES-GCM and ChaCha20 suites of TLS 1.3. Most clients offer no other suite, so they cannot connect"
            );

        void Check(string name, Func<string, string?> problem)
        {
            string path = $"postgres.parameters.{name}";
            if (postgres.FindParameter(name)?.Value is string value && problem(value) is string text)
                context.Report(
                    Descriptor,
                    fix => $"{name} \"{value}\" {text}. {fix.Remove(path, "Remove the parameter")} to use the default",
                    path
                );
        }
    }

    private static bool Overlaps(IEnumerable<string> listed, IEnumerable<string> common) =>
        listed.Intersect(common, LibcParsing.IgnoringCase).Any();
}
