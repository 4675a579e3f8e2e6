namespace HAPostgres.Qualification;

/// <summary>Scenarios that run in order. The name is also that of the results file.</summary>
internal sealed record Part(string Name, IReadOnlyList<Scenario> Scenarios)
{
    /// <summary>Selects scenarios by the command line: a part, a list of scenarios, or <c>--from</c> and the first scenario.</summary>
    /// <remarks>Selected scenarios form a part of their own, so that they do not overwrite the results of a complete run.</remarks>
    /// <exception cref="ArgumentException">The arguments select nothing.</exception>
    public static Part Select(IReadOnlyList<Part> parts, string[] arguments)
    {
        return arguments switch
        {
            ["--from", string first] => new("selected", From(first)),
            [] or ["--from", ..] => throw Usage($"Unknown arguments '{string.Join(' ', arguments)}'."),
            [string name] when parts.FirstOrDefault(p => p.Name == name) is { } part => part,
            _ => new("selected", [.. arguments.Select(name => From(name)[0])]),
        };

        Scenario[] From(string name) =>
            parts
                .Select(p => p.Scenarios.SkipWhile(s => !s.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).ToArray())
                .FirstOrDefault(static rest => rest.Length > 0)
            ?? throw Usage($"There is no scenario '{name}'.");

        ArgumentException Usage(string problem) =>
            new(
                $"{problem} Use 'build/test.sh release [SCENARIO... | --from SCENARIO]' with these scenarios:\n"
                    + string.Join('\n', parts.Select(static p => $"  {p.Name}: {string.Join(' ', p.Scenarios.Select(static s => s.Name))}"))
            );
    }
}
