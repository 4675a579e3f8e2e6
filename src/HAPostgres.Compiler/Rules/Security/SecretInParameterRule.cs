using System.Text.RegularExpressions;
using HAPostgres.Names;

namespace HAPostgres.Rules;

internal sealed class SecretInParameterRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG8003", "A parameter contains a password", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        foreach (KeyValuePair<string, string> parameter in context.Parameters)
        {
            if (s_password.IsMatch(parameter.Value) || (context.Session is not null && IsSecretOfApplication(parameter)))
                context.Report(
                    Descriptor,
                    $"the value of {parameter.Key} contains a password, which would be stored in version control"
                        + (
                            context.Session is null
                                ? ", in etcd and in any log of the settings. Use a password file or a service file"
                                : " and be readable by every role in pg_db_role_setting. Pass it to the application as a secret instead"
                        ),
                    $"postgres.parameters.{parameter.Key}"
                );
        }
    }

    /// <summary>Such as app.jwt_secret. Short values are switches and numbers.</summary>
    private static bool IsSecretOfApplication(KeyValuePair<string, string> parameter) =>
        parameter.Key.Contains('.') && s_secretName.IsMatch(parameter.Key) && parameter.Value.Length > "false".Length;

    private static readonly Regex s_secretName = Patterns.Create(
        @"(password|passwd|secret|token|(api|private|secret|encryption)_?key)\z",
        RegexOptions.IgnoreCase
    );

    /// <summary>"password=…" as libpq takes it, and "//user:password@" as in a URI.</summary>
    private static readonly Regex s_password = Patterns.Create("password\\s*=|://[^/@\\s:]+:[^/@\\s]+@", RegexOptions.IgnoreCase);
}
