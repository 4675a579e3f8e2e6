using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class LibraryLoadedLateRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3088", "Library must be loaded at server start, not at login", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        const string AtLogin = "session_preload_libraries";
        string[] late = [.. context.Libraries.Where(static l => l.Parameter == AtLogin).Select(static l => l.Library)];
        string[] early = [.. context.Libraries.Where(static l => l.Parameter == "shared_preload_libraries").Select(static l => l.Library)];
        foreach (string library in late.Except(early).Where(ImageExtensions.NeedsLibrary))
            context.Report(
                Descriptor,
                $"{AtLogin} loads {library} at login, but this library must be loaded at server start. Otherwise it has no effect or "
                    + $"causes logins to fail. Move {library} to shared_preload_libraries",
                $"postgres.parameters.{AtLogin}"
            );
    }
}
