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
    public static async Task<ExitCode> RunAsync<TState>(
        CommandContext context,
        IWorkflow<TState> workflow,
        Func<Outcome<TState>, (string Subject, string Text, object Json)> result,
        CancellationToken cancel
    )
    {
        Outcome<TState> outcome = await new WorkflowRunner(context).RunAsync(workflow, cancel);
        return Write(context, outcome.Steps, () => result(outcome));
    }

    /// <param name="planned">The command's own JSON fields in a dry run.</param>
    public static ExitCode Write(
        CommandContext context,
        IReadOnlyList<Step> steps,
        Func<(string Subject, string Text, object Json)> result,
        object? planned = null
    )
    {
        (string subject, string text, object fields) = context.Options.DryRun
            ? ("dry run", $"{Plural.Of(steps.Count, "step")} planned, and nothing was changed", planned ?? new object())
            : result();
        context.Report.Good(subject, text);
        JsonNode json = JsonSerializer.SerializeToNode(fields, JsonSerializerOptions.Web)!;
        json["cluster"] = context.Topology.Name;
        json["dryRun"] = context.Options.DryRun;
        json["steps"] = JsonSerializer.SerializeToNode(Step.Json(steps));
        if (context.Repairs.Count > 0)
            json["repairs"] = JsonSerializer.SerializeToNode(context.Repairs);
        context.Report.Json(json);
        return ExitCode.Success;
    }
}
