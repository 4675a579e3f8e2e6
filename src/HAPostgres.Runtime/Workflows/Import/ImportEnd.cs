using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>Finishes or abandons the import, and removes everything that it created on both servers.</summary>
/// <param name="stage"><see cref="ImportStage.Finishing"/> or <see cref="ImportStage.Abandoning"/>.</param>
/// <param name="confirm">The cluster's name; null to prompt for it.</param>
/// <param name="force">Whether the import ends even if a server cannot be cleaned up.</param>
internal sealed class ImportEnd(CommandContext context, ImportState observed, ImportStage stage, string? confirm, bool force)
    : ImportWorkflow(context, observed, stage, stage)
{
    public const string ManualCleanup = "A remaining slot can fill a disk. Clean up manually (docs/importing.md).";

    private readonly bool _finishes = stage == ImportStage.Finishing;

    public override IEnumerable<Step> Plan(ImportState state)
    {
        Step clean = _finishes
            ? Request("finish", "remove the import's slots, publications and triggers")
            : Request("abandon", "discard the copy, and remove the import's objects from the source");
        foreach (Step step in StartService(state).Append(clean))
            yield return force ? step with { Run = cancel => TryAsync(step, cancel) } : step;
        yield return new("remove", "import", "remove the import service and the source's credentials", Effect.Nothing, RemoveAsync);

        async Task RemoveAsync(CancellationToken cancel)
        {
            if (_finishes)
                await new ImportHistory(Context).AddAsync(cancel);
            await new ImportService(Context).RemoveAsync(cancel);
        }
    }

    public override IEnumerable<Confirmation> Confirmations(ImportState state)
    {
        string warning = _finishes
            ? "The import cannot be rolled back afterward. The source stays closed."
            : $"The cluster's copy of {state.Record.Source} will be deleted. Applications that use the poolers must connect to the source "
                + "directly first, or they will find empty databases.";
        if (_finishes && state is { Progress: null, Record.Stage: ImportStage.Promoting or ImportStage.Returning })
            warning += " It is unknown which server accepts writes, so the source may have newer data than the cluster.";
        return [new(warning, Context.Topology.Name, confirm)];
    }

    public override string Result(ImportState state) =>
        _finishes
            ? "finished. You can remove importFrom from the manifest."
            : "abandoned. Remove importFrom from the manifest, or run 'deploy' to start again.";

    protected override void Check(ImportProgress progress)
    {
        if (progress.IsPromoted != _finishes)
            throw _finishes
                ? DeployException.Failed(
                    "The import cannot be finished before the cutover.",
                    "Run 'promote' to cut over, or 'deploy --rollback' to keep using the source."
                )
                : DeployException.Failed(
                    "The import cannot be abandoned, because the cluster accepts writes.",
                    "Run 'deploy --rollback' to return to the source, or 'deploy --finish' to keep using the cluster."
                );
        if (!force && progress is { Phase: "ready", Problem: { } problem })
            throw DeployException.Failed(
                $"The cluster may have the only copy of the data, because the import service reports an error: {problem}.",
                "Fix the cause, then run 'deploy'. If the source is lost, save the copy with pg_dump as the superuser. "
                    + "To abandon the import anyway, add --unchecked."
            );
    }

    private async Task TryAsync(Step step, CancellationToken cancel)
    {
        try
        {
            await step.Run(cancel);
        }
        catch (DeployException e)
        {
            // The service completes the switch of a killed command, which may be why it has rejected this request.
            if ((await ImportProgress.LookAsync(Context, cancel)).IsSeen(out ImportProgress? progress, out _))
                Check(progress);
            Context.Report.Warn("import", $"{e.Message} {ManualCleanup}");
        }
    }
}
