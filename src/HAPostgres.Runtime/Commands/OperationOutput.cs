using System.Text.Json;
using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Workflows;

namespace HAPostgres.Runtime.Commands;

/// <summary>Runs an operation and prints its result. Every JSON document has the fields cluster, dryRun and steps.</summary>
internal static class OperationOutput
{
    /// <param name="result">The last line and the command's own JSON fields. It is not called in a dry run.</param>
    public static Task<ExitCode> RunAsync<TState>(
        CommandContext context,
        IWorkflow<TState> workflow,
        Func<Outcome<TState>, (string Subject, string Text, object Json)> result,
        CancellationToken cancel
    ) => RunAsync(context, [], workflow, result, cancel);

    /// <param name="earlier">The command's steps before the operation.</param>
    public static async Task<ExitCode> RunAsync<TState>(
        CommandContext context,
        IReadOnlyList<Step> earlier,
        IWorkflow<TState> workflow,
        Func<Outcome<TState>, (string Subject, string Text, object Json)> result,
        CancellationToken cancel
    )
    {
        Outcome<TState> outcome = await new WorkflowRunner(context).RunAsync(workflow, cancel);
        outcome = outcome with { Steps = [.. earlier, .. outcome.Steps] };
        (string subject, string text, object fields) = context.Options.DryRun
            ? ("dry run", $"{Plural.Of(outcome.Steps.Count, "step")} planned, and nothing was changed", new object())
            : result(outcome);
        context.Report.Good(subject, text);
        JsonNode json = JsonSerializer.SerializeToNode(fields, JsonSerializerOptions.Web)!;
        json["cluster"] = context.Topology.Name;
        json["dryRun"] = context.Options.DryRun;
        json["steps"] = JsonSerializer.SerializeToNode(Step.Json(outcome.Steps));
        context.Report.Json(json);
        return ExitCode.Success;
    }
}
