namespace HAPostgres.Rules;

internal sealed class OneSecretTwoUsesRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG8043", "A secret is used for more than one purpose", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        HashSet<string> files = [.. context.Topology.Secrets.Select(static s => s.Key)];
        foreach (
            var shared in context
                .Manifest.Secrets.Names.Where(n => files.Contains(n.Key))
                .GroupBy(static n => n.Value, static n => n.Key, StringComparer.Ordinal)
        )
        {
            string[] uses = [.. shared.OrderBy(Power)];
            if (uses.Length < 2)
                continue;
            SecretKind[] kinds = [.. context.Topology.Secrets.Where(s => uses.Contains(s.Key)).Select(static s => s.Kind).Distinct()];
            string consequence =
                kinds.Length > 1 ? "They require different kinds of content"
                : kinds[0] == SecretKind.Password ? $"Anyone who knows {uses[uses.Length - 1]} also gains the privileges of {uses[0]}"
                : "The holder of one key or certificate can impersonate the other";
            context.Report(
                Descriptor,
                $"{string.Join(", ", uses)} use the same secret \"{shared.Key}\". {consequence}. Use a separate secret for each",
                [.. Enumerable.Reverse(uses).Select(static u => $"secrets.names.{u}")]
            );
        }
    }

    /// <summary>The most powerful first.</summary>
    private static int Power(string key) =>
        key switch
        {
            "superuser_password" => 0,
            "etcd.key" or "etcd.crt" or "internal-client.key" or "internal-client.crt" => 1,
            "replication_password" or "rewind_password" => 2,
            "restapi_password" => 3,
            "pgbouncer_password" or "postgresql.key" or "postgresql.crt" => 4,
            "monitor_password" or "haproxy_stats_password" or "ca.crt" => 5,
            _ => 6,
        };
}
