using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Commands;

/// <summary>Prints findings, each cause with its command and its consequences.</summary>
internal sealed class DoctorOutput(Reporter report, RunOptions options)
{
    public void Write(IReadOnlyList<Finding> findings)
    {
        report.Json(
            findings.Select(f => new
            {
                Severity = f.SeverityName,
                f.Where,
                f.What,
                f.Remedy,
                Command = CommandOf(f),
                f.NeedsPerson,
                Cause = f.Cause is null
                    ? null
                    : new
                    {
                        f.Cause.Where,
                        f.Cause.What,
                        f.Cause.Id,
                    },
                f.Id,
            })
        );
        Finding[] unexplained = [.. Findings.Grouped(findings.Where(static f => f.Cause is null))];
        foreach (Finding finding in unexplained)
        {
            Action<string, string> write = finding.Severity switch
            {
                Severity.Problem => report.Bad,
                Severity.Warning => report.Warn,
                _ => report.Line,
            };
            write(finding.Where, $"{finding.SeverityName}: {finding.What}. What to do: {finding.Remedy}");
            if (finding.Severity == Severity.Problem && CommandOf(finding) is { } command)
                report.Line("  command", command);
            foreach (Finding symptom in Findings.SymptomsOf(finding, findings))
                report.Line("  related", $"{symptom.Where}: {symptom.What}");
        }

        int problems = unexplained.Count(static f => f.Severity == Severity.Problem),
            others = unexplained.Length - problems;
        if (problems == 0)
            report.Good("doctor", others == 0 ? "no problems found" : $"no problems, {Plural.Of(others, "other finding")}");
        else
            report.Bad("doctor", $"{Plural.Of(problems, "problem")}, {Plural.Of(others, "other finding")}");
    }

    /// <summary>The command line for the same program, swarm and directories as this run.</summary>
    private string? CommandOf(Finding finding)
    {
        if (finding.Command is not { } command)
            return null;
        if (command.IsDocker)
            return $"docker{Option("--host", options.Host)} {command.Arguments}";
        // A development cluster has other commands, and may need two of them.
        string arguments = report.Translate($"'{command.Arguments}'").Trim('\'');
        if (arguments.Contains('\'', StringComparison.Ordinal))
            return null;
        return $"{Program()} {arguments}{(report.Interactive ? "" : " --yes")}"
            + Option("--host", options.Host)
            + Option("--artifacts", options.Artifacts)
            + Option("--secrets", options.Secrets)
            + (command.Sql is null ? "" : $" -- -c '{command.Sql}'");
    }

    private static string Program()
    {
        string started = ProgramFile.Path;
        string path = new[] { Path.Join(".", Path.GetRelativePath(".", started)), started }.MinBy(static p => p.Length)!;
        return Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "hapg" ? "hapg"
            : started.EndsWith(".dll", StringComparison.Ordinal) ? $"dotnet {Quoted(path)}"
            : Quoted(path);
    }

    private static string Option(string name, string? value) => value is null ? "" : $" {name} {Quoted(value)}";

    private static string Quoted(string word) =>
        word.All(static c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '-' or '_' or ':' or '@') ? word
        : OperatingSystem.IsWindows() ? $"\"{word}\""
        : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
