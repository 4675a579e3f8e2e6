namespace HAPostgres.Qualification;

/// <summary>Scenarios that run in order. The name is also that of the results file.</summary>
internal sealed record Part(string Name, IReadOnlyList<Scenario> Scenarios)
{
    /// <summary>Selects scenarios by the command line: a part, one scenario, or <c>--from</c> and the first scenario.</summary>
    /// <remarks>Selected scenarios form a part of their own, so that they do not overwrite the results of a complete run.</remarks>
    /// <exception cref="ArgumentException">The arguments select nothing.</exception>
    public static Part Select(IReadOnlyList<Part> parts, string[] arguments)
    {
        if (arguments is not ([not "--from"] or ["--from", _]))
            throw Usage($"Unknown arguments '{string.Join(' ', arguments)}'.");
        string name = arguments[^1];
        foreach (Part part in parts)
        {
            if (arguments is [_] && part.Name == name)
                return part;
            Scenario[] rest = [.. part.Scenarios.SkipWhile(s => !s.Name.Equals(name, StringComparison.OrdinalIgnoreCase))];
            if (rest is [Scenario first, ..])
                return new("selected", arguments is [_] ? [first] : rest);
        }
        throw Usage($"There is no scenario '{name}'.");

        ArgumentException Usage(string problem) =>
            new(
                $"{problem} Use 'build/test.sh release [[--from] SCENARIO]' with one of these scenarios:\n"
                    + string.Join('\n', parts.Select(static p => $"  {p.Name}: {string.Join(' ', p.Scenarios.Select(static s => s.Name))}"))
            );
    }
}
