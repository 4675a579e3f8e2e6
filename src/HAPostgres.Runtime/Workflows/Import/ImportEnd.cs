using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>Finishes or abandons the import, and removes everything that it created on both servers.</summary>
/// <param name="observed">In the stage <see cref="ImportStage.Finishing"/> or <see cref="ImportStage.Abandoning"/>.</param>
/// <param name="confirm">The cluster's name; null to prompt for it.</param>
/// <param name="force">Whether the import ends even if a server cannot be cleaned up.</param>
internal sealed class ImportEnd(CommandContext context, ImportState observed, string? confirm, bool force)
    : ImportWorkflow(context, observed, observed.Record.Stage)
{
    public override IEnumerable<Step> Plan(ImportState state)
    {
        Step clean = Finishes(state)
            ? Request("finish", "remove the import's slots, publications and triggers")
            : Request("abandon", "discard the copy, and remove the import's objects from the source");
        foreach (Step step in StartService(state).Append(clean))
            yield return force ? step with { Run = cancel => TryAsync(step, cancel) } : step;
        yield return new("remove", "import", "remove the import service and the source's credentials", Effect.Nothing, RemoveAsync);

        async Task RemoveAsync(CancellationToken cancel)
        {
            if (Finishes(state))
                await new ImportHistory(Context).AddAsync(cancel);
            await new ImportService(Context).RemoveAsync(cancel);
        }
    }

    public override IEnumerable<Confirmation> Confirmations(ImportState state)
    {
        string warning = Finishes(state)
            ? "The import cannot be rolled back afterward. The source stays read-only."
            : $"The cluster's copy of {state.Record.Source} will be deleted. Applications that use the poolers must connect to the source "
                + "directly first, or they will find empty databases.";
        return [new(warning, Context.Topology.Name, confirm)];
    }

    protected override string Result(ImportState state) =>
        Finishes(state)
            ? "finished. You can remove importFrom from the manifest."
            : "abandoned. Remove importFrom from the manifest, or run 'deploy' to start again.";

    private static bool Finishes(ImportState state) => state.Record.Stage == ImportStage.Finishing;

    private async Task TryAsync(Step step, CancellationToken cancel)
    {
        try
        {
            await step.Run(cancel);
        }
        catch (DeployException e)
        {
            Context.Report.Warn("import", $"{e.Message} A remaining slot can fill a disk. Clean up manually (docs/importing.md).");
        }
    }
}
