using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Status.Queries;
using Spectre.Console;

namespace HAPostgres.Runtime.Commands;

/// <summary>Prints <c>status --queries</c>. Each statement has its own line, because a table cell would truncate it.</summary>
internal static class QueriesOutput
{
    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        QueryReport queries = await QueryReport.ReadAsync(context, cancel);
        if (context.Options.Json)
            context.Report.Json(queries);
        else
            Show(context.Report, queries);
        return ExitCode.Success;
    }

    public static void Show(Reporter report, QueryReport queries)
    {
        Section("Statements by total time", queries.Statements?.SelectMany(Lines) ?? ["unknown"]);
        Section("Blocking sessions", queries.Blocking.SelectMany(Lines));
        Section("Oldest transaction", queries.OldestTransaction is { } oldest ? Lines(oldest) : []);
        foreach (string gap in queries.Gaps)
            report.Warn("could not read", gap);

        void Section(string title, IEnumerable<string> lines)
        {
            report.Console.WriteLine(title);
            foreach (string line in lines.DefaultIfEmpty("none"))
                report.Console.WriteLine($"  {PlainText.Escape(line)}");
            report.Console.WriteLine();
        }
    }

    private static string[] Lines(Statement s) =>
        [
            FormattableString.Invariant(
                $"{s.TotalMilliseconds:0} ms, calls {s.Calls}, mean {s.MeanMilliseconds:0.00} ms, rows {s.Rows}, {s.Role}@{s.Database}"
            ),
            $"  {s.Query}",
        ];

    private static string[] Lines(Session s)
    {
        string indent = new(' ', 4 * Math.Min(s.Depth, 8)),
            application = string.IsNullOrEmpty(s.Application) ? "" : $" ({s.Application})",
            state = s.BlockedBy is []
                ? s.State ?? ""
                : $"waits for {string.Join(", ", s.BlockedBy.Take(3))}{(s.BlockedBy.Length > 3 ? " and others" : "")}",
            age = s.TransactionSeconds is { } seconds ? $", transaction age {seconds:0} s" : "";
        return [$"{indent}pid {s.Pid}, {s.Role}@{s.Database}{application}, {state}{age}", $"{indent}  {s.Query}"];
    }
}
