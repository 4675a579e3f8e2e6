using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class LibraryLoadedLateRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3088", "A library is loaded at login and works only from PostgreSQL's start on", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        const string AtLogin = "session_preload_libraries";
        string[] late = [.. context.Libraries.Where(static l => l.Parameter == AtLogin).Select(static l => l.Library)];
        string[] early = [.. context.Libraries.Where(static l => l.Parameter == "shared_preload_libraries").Select(static l => l.Library)];
        foreach (string library in late.Except(early).Where(ImageExtensions.NeedsLibrary))
            context.Report(
                Descriptor,
                $"{AtLogin} loads {library} at each login, and it must be loaded when PostgreSQL starts: it does nothing, or refuses the "
                    + $"login. Write {library} in shared_preload_libraries",
                $"postgres.parameters.{AtLogin}"
            );
    }
}
