using HAPostgres.Hba;
using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class HbaSecretRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG8023", "pg_hba line contains a secret", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        foreach ((string path, HbaLine line) in HbaLines.Of(context.Manifest))
        {
            foreach ((string option, _) in line.Options.Where(static o => o.Name is "ldapbindpasswd" or "radiussecrets"))
                context.Report(
                    Descriptor,
                    $"option {option} would expose a secret in version control, etcd and pg_hba_file_rules. {Remedy(option)}",
                    path
                );
        }
    }

    private static string Remedy(string option) =>
        option == "ldapbindpasswd"
            ? "Use a simple bind with ldapprefix and ldapsuffix"
            : "RADIUS requires this secret, so use another authentication method";
}
