using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>The differences from the source that importer/differences.py has found. Each needs an acceptance by its ID.</summary>
internal sealed class ImportDifferences(CommandContext context, IReadOnlyDictionary<string, string> found)
{
    private const string Option = "--confirm ";

    private ILookup<bool, KeyValuePair<string, string>> ByAcceptance =>
        found
            .OrderBy(static d => d.Key, StringComparer.Ordinal)
            .ToLookup(d => context.Topology.ImportFrom!.AcceptedDifferences.Contains(d.Key));

    public IEnumerable<string> Notes => ByAcceptance[true].Select(static d => $"The manifest accepts {d.Key}. {d.Value}");

    public IEnumerable<Blocker> Blockers =>
        ByAcceptance[false]
            .Select(static d => new Blocker(
                $"{d.Value}{(d.Value.EndsWith(']') ? "\n" : " ")}To accept this difference, add \"{d.Key}\" to importFrom.acceptedDifferences.",
                Option + d.Key
            ));

    /// <returns>Null if the blocker is not a difference.</returns>
    public static Confirmation? ConfirmationOf(CommandContext context, Blocker blocker) =>
        blocker.Flag?[Option.Length..] is { } id ? new(blocker.Text, id, context.Options.Given(id)) { Key = id } : null;

    /// <summary>Lists the differences that the user has not accepted yet, and prompts for each.</summary>
    public void Confirm(IEnumerable<string> accepted)
    {
        Confirmation[] open = [.. Blockers.Select(b => ConfirmationOf(context, b)!).ExceptBy(accepted, static c => c.Key)];
        foreach (Confirmation later in open.Skip(1).Where(static c => c.Given is null))
            context.Report.Warn("import", later.Text);
        foreach (Confirmation confirmation in open)
            context.Report.ConfirmTyped(confirmation.Text, confirmation.Key, confirmation.Given);
    }
}
