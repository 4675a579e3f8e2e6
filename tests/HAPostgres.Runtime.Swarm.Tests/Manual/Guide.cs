using HAPostgres.Cluster.Hosts;
using Xunit;

namespace HAPostgres.Cluster.Manual;

/// <summary>Follows a page of the manual in its order, as an operator who reaches the lab over SSH.</summary>
/// <param name="only">The heading of the one section to follow; null for the whole page.</param>
internal sealed class Guide(OperatorShell shell, string page, string? only = null)
{
    private readonly Queue<GuideStep> _steps = new(
        GuideStep.Parse(File.ReadAllText(Path.Combine(Repository.Root, "docs", page))).Where(s => only is null || s.Heading == only)
    );

    private readonly List<string> _outdated = [];

    /// <summary>The values that a reader enters instead of those in the examples.</summary>
    public Dictionary<string, string> Values { get; } = new() { ["192.0.2."] = $"{shell.Lab.Environment["HAPG_LAB_SUBNET"]}." };

    /// <summary>Returns the script that runs a command on the operator's machine.</summary>
    public Func<string, string> Operator { get; init; } = AsOperator;

    /// <summary>The shown output that did not match. The page is followed to its end, so that one run finds all of it.</summary>
    public IEnumerable<string> Problems => [.. _outdated, .. _steps.Select(s => $"{page}: the test did not run '{s.Command}'")];

    /// <summary>The script runs in the project's directory.</summary>
    public static string AsOperator(string script) =>
        $$"""
            cd $work/project
            export DOCKER_HOST=ssh://deploy@$HAPG_LAB_SUBNET.11
            hapg() { dotnet $program "$@"; }
            {{script}}
            """;

    /// <summary>Runs the next steps, which must be under this heading.</summary>
    /// <param name="until">Stops before the first command that contains this text.</param>
    /// <returns>The output of the last step.</returns>
    public async Task<string> Follow(string heading, string? until = null)
    {
        Assert.Equal(heading, _steps.Peek().Heading);
        string output;
        do output = await Run(_steps.Dequeue());
        while (
            _steps.TryPeek(out GuideStep? next)
            && next.Heading == heading
            && (until is null || !next.Command.Contains(until, StringComparison.Ordinal))
        );
        return output;
    }

    private async Task<string> Run(GuideStep step)
    {
        string command = Values.Aggregate(step.Command, static (text, v) => text.Replace(v.Key, v.Value, StringComparison.Ordinal));
        shell.Variables["step"] = command;
        string script = step.Hosts == "" ? Operator(command) : $"for host in {step.Hosts}; do on $host bash -ec \"$step\"; done";
        string output = await shell.Bash(step.ShowsFailure ? $"step() {{\n{script}\n}}; fails step" : script);
        if (step.FindMissing(output) is { } line)
            _outdated.Add($"{page}: '{step.Command}' does not print '{line}'");
        return output;
    }
}
