using System.Text.RegularExpressions;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>The output of a failed <c>docker build</c>.</summary>
internal sealed partial class BuildLog(IReadOnlyList<string> lines)
{
    private const int Lines = 20;
    private const int Width = 300;

    /// <summary>BuildKit numbers the lines of each step, and ends its output with an excerpt of the Dockerfile.</summary>
    /// <returns>The end of the failed step's output; null if the log has no numbered step that failed.</returns>
    public string? FailedStep() =>
        lines.Select(static l => StepError().Match(l)).FirstOrDefault(static m => m.Success)?.Groups[1].Value is { } step
            ? string.Join(
                '\n',
                lines
                    .Where(l => l.StartsWith(step, StringComparison.Ordinal))
                    .TakeLast(Lines)
                    .Select(static l => l.Length > Width ? $"{l[..Width]}…" : l)
            )
            : null;

    /// <returns>A sentence that names the file.</returns>
    public string Save()
    {
        try
        {
            string path = Path.Combine(Directory.CreateTempSubdirectory("hapg-build-").FullName, "build.log");
            File.WriteAllLines(path, lines);
            return $"The full log is in {path}.";
        }
        catch (Exception e) when (EngineFailure.IsFile(e))
        {
            return $"The log could not be saved: {Observation.Reason(e)}.";
        }
    }

    [GeneratedRegex(@"^(#\d+ )ERROR", RegexOptions.NonBacktracking)]
    private static partial Regex StepError();
}
