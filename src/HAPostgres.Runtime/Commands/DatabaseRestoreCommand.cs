using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.DatabaseRestore;
using HAPostgres.Runtime.Workflows.Restore;

namespace HAPostgres.Runtime.Commands;

/// <summary>The options and the output of <c>restore --database</c>.</summary>
internal static class DatabaseRestoreCommand
{
    public static Option<string?> Database { get; } =
        new("--database")
        {
            Description = "Restore only this database, while the cluster keeps running. Use the name that it had at the target.",
            HelpName = "name",
            CustomParser = ParseName,
        };

    public static Option<string?> As { get; } =
        new("--as")
        {
            Description = "With --database, the name of the restored copy.",
            HelpName = "name",
            CustomParser = ParseName,
        };

    public static Option<bool> Replace { get; } =
        new("--replace")
        {
            Description =
                "With --database, disconnect its clients and swap the copy in. The previous database is renamed and kept. If --as names "
                + "an existing copy, that copy is used.",
        };

    public static CommandGuard Guard { get; } =
        new(true, InMaintenance.Allowed, false, "it restarts no member") { Operation = OperationKind.DatabaseRestore };

    /// <returns>The database of the unfinished restore; null if there is none, or if a restore of the cluster is also unfinished.</returns>
    public static async Task<string?> UnfinishedAsync(CommandContext context, string? confirm, CancellationToken cancel)
    {
        IReadOnlyList<UnfinishedOperation> all = await UnfinishedOperation.ReadAsync(context, cancel);
        UnfinishedOperation? unfinished = all.FirstOrDefault(static o => o.Kind == OperationKind.DatabaseRestore);
        if (all.Any(static o => o.Kind == OperationKind.Restore) || DatabaseRestoreState.Of(unfinished) is not { } state)
            return null;
        // With another name, the command may be meant for the whole cluster.
        return confirm is null || confirm == state.Database ? state.Database : throw unfinished!.Rejection("restore");
    }

    public static Task<ExitCode> AbandonAsync(CommandContext context, string database, CancellationToken cancel) =>
        OperationOutput.RunAsync(
            context,
            new AbandonDatabaseRestore(context, database),
            static o =>
                o.State.IsPublished
                    ? ("restored", $"{o.State.Name} already had the restored data, and keeps it", new { Abandoned = false })
                    : ("abandoned", $"the restore of {o.State.Database}", new { Abandoned = true }),
            cancel
        );

    public static async Task<ExitCode> RunAsync(
        CommandContext context,
        ParseResult parsed,
        string database,
        RestoreRequest common,
        CancellationToken cancel
    )
    {
        (string? name, bool replace) = (parsed.GetValue(As), parsed.GetValue(Replace));
        DatabaseRestoreRequest request = new(database, replace && name == database ? null : name, replace, common.Target, common.Member);
        DatabaseRestoreWorkflow workflow = new(context, request, common.Confirm);
        (DatabaseRestoreState state, var steps) = await new WorkflowRunner(context).RunAsync(workflow, cancel);
        Array.ForEach(state.Differences, d => d.Print(context.Report));
        int count = state.Differences.Count(static d => !d.IsWarning);
        BackupContents? contents = state.Source?.Contents;
        var json = new
        {
            state.Database,
            As = state.Name,
            Target = state.Target.Text,
            Previous = state.Replaced is null ? null : state.PreviousName,
            state.Source?.Path.Backup,
            state.Source?.Member,
            Bytes = contents?.Size,
            BytesPerMember = contents is null ? 0 : DiskSpace.ForCopy(contents.Size ?? 0),
            PrivateBytes = contents?.PrivateSize ?? 0,
            state.Differences,
        };
        string text = $"{state.Database} is restored to {state.Target.Text}{(state.Name == state.Database ? "" : $", as {state.Name}")}";
        if (count > 0)
            text += $", with {Plural.Of(count, "difference")} from the original";
        OperationOutput.Write(context, steps, () => ("restored", text, json), planned: json);
        return count > 0 && !context.Options.DryRun ? ExitCode.CopyDiffers : ExitCode.Success;
    }

    private static string ParseName(ArgumentResult result)
    {
        const int Limit = DatabaseRestoreState.MaxNameBytes;
        string name = result.Tokens[0].Value;
        // The parser takes the next option for the value if the value is missing.
        if (Encoding.UTF8.GetByteCount(name) is 0 or > Limit || name.Any(char.IsControl) || name.StartsWith("--", StringComparison.Ordinal))
            result.AddError($"'{name}' is not a database name. Use 1 to {Limit} bytes, without control characters or a leading '--'.");
        return name;
    }
}
