using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>Starts or repeats the copy. If the copy is complete, it only repairs the import service.</summary>
internal sealed class ImportCopy(CommandContext context, ImportState observed)
    : ImportWorkflow(
        context,
        observed,
        Copies(observed) ? ImportStage.Copying : observed.Record.Stage,
        Copies(observed) ? ImportStage.Ready : observed.Record.Stage
    )
{
    /// <summary>The differences that a new import must have confirmed.</summary>
    public Confirmation[] Differences { get; init; } = [];

    public static bool IsNeeded(ImportState state) => !state.IsEnding && (state.MayNeedService || Copies(state));

    public override IEnumerable<Step> Plan(ImportState state) =>
        Copies(state) ? [.. StartService(state), Copy("start", $"copy {state.Record.Source}", Effect.Nothing)] : StartService(state);

    public override IEnumerable<Confirmation> Confirmations(ImportState state) =>
        state.Progress?.Phase == "copying" ? [] : [.. Differences, new($"Continue with the import of {state.Record.Source}?")];

    public static bool Copies(ImportState state) =>
        state.Record.Stage == ImportStage.Copying || state.Progress?.Phase is "new" or "copying" or "failed";
}
