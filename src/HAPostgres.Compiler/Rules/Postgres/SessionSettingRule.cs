using HAPostgres.Names;
using HAPostgres.Parameters;
using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class SessionSettingRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3087", "No session can begin with this setting", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        if (ParameterCatalog.Of(postgres.Version) is not { } catalog)
            return;
        for (int i = 0; i < postgres.Roles.Count; i++)
            Check($"postgres.roles[{i}]", postgres.Roles[i].Name, postgres.Roles[i].Settings, postgres.Roles[i].MemberOf);
        for (int i = 0; i < postgres.Databases.Count; i++)
            Check($"postgres.databases[{i}]", postgres.Databases[i].Name, postgres.Databases[i].Settings, groups: default);

        void Check(string path, string name, EquatableArray<PostgresParameter> settings, EquatableArray<string> groups)
        {
            foreach (PostgresParameter setting in settings.Where(static s => !s.Name.Contains('.')))
            {
                string? objection =
                    setting.Name != SessionSettings.Role ? Objection(catalog, postgres.Version, setting)
                    : groups.Contains(setting.Value) ? null
                    : "a session can begin as another role only where its own is a member of that. Write it in the settings of a role, "
                        + "and in its memberOf";
                if (objection is not null)
                    context.Report(
                        Descriptor,
                        $"{name} cannot have {setting.Name} \"{setting.Value}\": {objection}",
                        $"{path}.settings.{setting.Name}"
                    );
            }
        }
    }

    private static string? Objection(ParameterCatalog catalog, int version, PostgresParameter setting) =>
        catalog.Find(setting.Name) is not { } facts
            ? $"PostgreSQL {version} has no such parameter; "
                + (new Spelling(catalog.Names).Nearest(setting.Name) is { } meant ? $"did you mean \"{meant}\"?" : "remove it")
        : facts.Context is not (ParameterContext.User or ParameterContext.Superuser)
            ? "it is one for the whole server. Move it to postgres.parameters"
        : ParameterJudge.Judge(facts, version, setting.Value) is { Outcome: ParameterOutcome.Refused } verdict
            ? $"the value {verdict.Reason}"
        : null;
}
