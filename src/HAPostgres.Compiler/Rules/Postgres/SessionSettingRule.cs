using HAPostgres.Names;
using HAPostgres.Parameters;
using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class SessionSettingRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3087", "Invalid role or database setting", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        if (ParameterCatalog.Of(postgres.Version) is not { } catalog)
            return;
        var spelling = new Spelling(catalog.Names);
        foreach (SessionScope scope in context.Sessions)
        {
            foreach (KeyValuePair<string, string> stated in scope.Settings)
            {
                var setting = new PostgresParameter(stated.Key, stated.Value);
                string? objection =
                    setting.Name.Contains('.') ? OfCustomName(setting.Name)
                    : setting.Name.Equals(SessionSettings.Role, StringComparison.OrdinalIgnoreCase) ? OfRole(context, scope, setting.Value)
                    : Objection(catalog, spelling, postgres.Version, setting);
                if (objection is not null)
                    context.ReportUnusable(
                        Descriptor,
                        $"cannot set {setting.Name} to \"{setting.Value}\" for {scope.Role?.Name ?? scope.Database!.Name}: {objection}",
                        $"{scope.Path}.settings.{setting.Name}"
                    );
            }
        }
    }

    /// <summary>valid_custom_variable_name of PostgreSQL's guc.c.</summary>
    private static string? OfCustomName(string name) =>
        name.Split('.')
            .All(static part =>
                part is [not ('$' or (>= '0' and <= '9')), ..]
                && part.All(static c => c is '_' or '$' or > '\x7f' || char.IsLetterOrDigit(c))
            )
            ? null
            : "each part of a custom parameter name must consist of letters, digits and underscores, and must not start with a digit";

    private static string? OfRole(RuleContext context, SessionScope scope, string value) =>
        value == "none" || (scope.Role is { } role && context.Roles.WithGroups(role.Name).Contains(value))
            ? null
            : "a session can switch to another role only if its login role is a member of that role. Use this setting on a role, and add "
                + "the target role to its memberOf";

    private static string? Objection(ParameterCatalog catalog, Spelling spelling, int version, PostgresParameter setting) =>
        catalog.Find(setting.Name) is not { } facts
            ? $"PostgreSQL {version} has no such parameter. "
                + (spelling.Nearest(setting.Name) is { } meant ? $"Did you mean \"{meant}\"?" : "Remove the setting")
        : facts.Context is not (ParameterContext.User or ParameterContext.Superuser)
            ? "the parameter can only be set for the whole server. Move it to postgres.parameters"
        : ParameterJudge.Judge(facts, version, setting.Value) is { Outcome: ParameterOutcome.Refused } verdict
            ? $"the value {verdict.Reason}"
        : null;
}
