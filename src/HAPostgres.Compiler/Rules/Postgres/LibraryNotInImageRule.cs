using HAPostgres.Names;
using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class LibraryNotInImageRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3035", "Library is not in the image", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        if (context.Manifest.Patroni.Image is not null)
        {
            Misspelt(context);
            return;
        }
        if (ImageInventory.Of(postgres.Version) is not ImageInventory image)
            return;
        var spelling = new Spelling(image.Libraries);
        // Libraries that follow from declared extensions are checked by HAPG3043: the manifest does not state the parameter.
        foreach ((string parameter, string library) in Stated(context))
        {
            // Without archiving nothing loads it, which HAPG3016 reports.
            if (parameter == "archive_library" && postgres.Setting("archive_mode") == "off")
                continue;
            if (parameter == CommitModule.Parameter && library == CommitModule.Library)
                continue;
            if (parameter == CommitModule.Parameter)
                context.ReportUnusable(
                    Descriptor,
                    fix =>
                        $"{parameter} lists \"{library}\", but the only library to preload from $libdir/plugins in the HAPostgres image is "
                        + $"{CommitModule.Library}, so no session would start. "
                        + fix.First(MoveToSession(context), Fixes.Remove(parameter)),
                    $"postgres.parameters.{parameter}"
                );
            else if (!image.HasLibrary(library))
                context.Report(
                    Descriptor,
                    fix =>
                        $"{parameter} lists \"{library}\", which is not in the HAPostgres image for PostgreSQL {postgres.Version}, so "
                        + $"{Consequence(parameter)}. "
                        + (
                            spelling.Nearest(library) is string meant
                                ? fix.First(
                                    Fixes.ReplaceLibrary(context, parameter, library, meant, $"did you mean \"{meant}\"?"),
                                    Remove(context, parameter, library)
                                )
                                : $"{fix.First(Remove(context, parameter, library))}, or set patroni.image to a custom image that "
                                    + "contains it"
                        ),
                    $"postgres.parameters.{parameter}"
                );
        }
    }

    /// <summary>What an image of the user's own holds is not known, but how well-known libraries are called.</summary>
    private void Misspelt(RuleContext context)
    {
        foreach ((string parameter, string library) in context.Libraries)
        {
            if (ImageExtensions.MeantLibrary(library, context.Topology.Postgres.Version) is string meant)
                context.Report(
                    Descriptor,
                    fix =>
                        $"{parameter} lists \"{library}\", which is not the name of a library, so {Consequence(parameter)}. "
                        + fix.First(Fixes.ReplaceLibrary(context, parameter, library, meant, $"use \"{meant}\"")),
                    $"postgres.parameters.{parameter}"
                );
        }
    }

    private static Fix MoveToSession(RuleContext context) =>
        fix =>
        {
            string[] others =
            [
                .. context
                    .Libraries.Where(static l => l is (CommitModule.Parameter, not CommitModule.Library))
                    .Select(static l => l.Library),
            ];
            return $"{Fixes.Remove(CommitModule.Parameter)(fix)}, and "
                + $"{Fixes.AddLibraries(context, "session_preload_libraries", others)(fix)}";
        };

    private static Fix Remove(RuleContext context, string parameter, string library) =>
        context.Libraries.Count(l => l.Parameter == parameter) > 1
            ? Fixes.ReplaceLibrary(context, parameter, library, null, $"remove {library} from the list")
            : Fixes.Remove(parameter);

    private static IEnumerable<(string Parameter, string Library)> Stated(RuleContext context) =>
        context
            .Libraries.Append(
                (Parameter: "archive_library", Library: PreloadedLibraries.Name(context.Topology.Postgres.Setting("archive_library")))
            )
            .Where(l => l.Library.Length > 0 && context.Parameters.ContainsKey(l.Parameter))
            // HAPG3043 says the same of the extension.
            .Where(l => !context.Topology.Postgres.Databases.Any(d => d.Extensions.Contains(l.Library)));

    private static string Consequence(string parameter) =>
        parameter switch
        {
            "shared_preload_libraries" => "PostgreSQL would not start",
            "archive_library" => "archiving would fail and WAL would accumulate until the disk is full",
            _ => "no session would start",
        };
}
