using System.Text.Json;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Workflows.DatabaseRestore;

/// <summary>One way in which a restored database differs from the original.</summary>
/// <param name="Error">PostgreSQL's error, if a statement failed.</param>
/// <param name="Sql">The statement that failed, the original's definition, or a repair.</param>
/// <param name="IsWarning">False if an object is missing or behaves differently.</param>
internal sealed record Difference(string Subject, string Text, string? Error, string? Sql, bool IsWarning)
{
    /// <summary>A swarm config holds 500 kB.</summary>
    public const int RecordedBytes = 200_000;

    /// <summary>Keeps as many differences as fit, and summarizes the others.</summary>
    public static Difference[] Abridge(Difference[] all, int bytes)
    {
        Difference[] kept = [.. all.TakeWhile(d => (bytes -= JsonSerializer.SerializeToUtf8Bytes(d).Length) >= 0)];
        bool isWarning = all.Skip(kept.Length).All(static d => d.IsWarning);
        return kept.Length == all.Length
            ? all
            : [.. kept, new("more differences", "were listed by the command that loaded the copy", null, null, isWarning)];
    }

    public void Print(Reporter report)
    {
        // The database's owner chooses these texts, and must not be able to control the terminal.
        string text = $"{Subject} {Text}{(Error is null ? "" : $": {Error}")}{(Sql is null ? "" : $"\n{Sql}")}";
        text = string.Concat(text.Select(static c => char.IsControl(c) && c is not ('\n' or '\t') ? '\uFFFD' : c));
        if (IsWarning)
            report.Warn("warning", text);
        else
            report.Bad("difference", text);
    }
}
