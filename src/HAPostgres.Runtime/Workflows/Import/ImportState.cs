using System.Text.Json;
using System.Text.Json.Serialization;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>What the user requested last. The import service knows how far that request has progressed.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ImportStage>))]
internal enum ImportStage
{
    Copying,
    Ready,
    Promoting,
    Promoted,
    Returning,
    Finishing,
    Abandoning,
}

/// <param name="Source">See <see cref="ImportHistory.Describe"/>.</param>
internal sealed record ImportRecord(string Id, string Source, ImportStage Stage)
{
    /// <summary>The IDs of the differences that were confirmed when the import started.</summary>
    public string[] Accepted { get; init; } = [];
}

/// <param name="Progress">Null if it is unknown.</param>
/// <param name="NeedsService">Whether the service is missing, is outdated, or may need new credentials.</param>
internal sealed record ImportState(ImportRecord Record, ImportProgress? Progress, bool NeedsService)
{
    /// <summary>If the progress is unknown, this is an assumption, which a workflow checks when the service responds.</summary>
    public bool MayBePromoted =>
        Progress?.IsPromoted ?? Record.Stage is not (ImportStage.Copying or ImportStage.Ready or ImportStage.Abandoning);

    public bool MayNeedService => NeedsService || Progress is null;

    public bool IsEnding => Record.Stage is ImportStage.Finishing or ImportStage.Abandoning;

    public static ImportState New(CommandContext context) =>
        new(new($"{Guid.NewGuid():N}", ImportHistory.Describe(context.Topology.ImportFrom!), ImportStage.Copying), null, true);

    public static async Task<ImportState> ReadAsync(CommandContext context, UnfinishedOperation unfinished, CancellationToken cancel)
    {
        var record = unfinished.Data.Deserialize<ImportRecord>()!;
        if (context.Topology.ImportFrom is not { } source || ImportHistory.Describe(source) != record.Source)
            throw DeployException.Failed(
                $"importFrom was changed or removed, but {unfinished}. Nothing was changed.",
                $"Restore importFrom in the manifest. {unfinished.Remedy}"
            );
        if (!(await ImportProgress.LookAsync(context, cancel)).IsSeen(out ImportProgress? progress, out string? reason))
            context.Report.Warn("could not read", $"{ImportProgress.Subject}: {reason}");
        return new(record, progress, progress?.Problem is not null || !await new ImportService(context).IsCurrentAsync(record.Id, cancel));
    }

    public ImportState At(ImportStage stage) => this with { Record = Record with { Stage = stage } };
}
