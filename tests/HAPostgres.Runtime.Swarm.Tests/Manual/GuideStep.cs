using System.Text.RegularExpressions;

namespace HAPostgres.Cluster.Manual;

/// <summary>A command or a script on a page of the manual, or a file that the page tells its reader to save.</summary>
/// <param name="Hosts">The host in the prompt, or all hosts for a script; empty for the operator's machine.</param>
/// <param name="Shown">The lines of output that the page shows.</param>
internal sealed partial record GuideStep(string Heading, string Hosts, string Command, string[] Shown)
{
    /// <summary>Whether the page shows a result for which the command's exit code is not 0.</summary>
    public bool ShowsFailure => Shown.Any(Failure().IsMatch);

    public static IEnumerable<GuideStep> Parse(string page) =>
        from section in page.Replace("\n   ", "\n").Split("\n## ")
        from block in Block().Matches(section)
        from step in Steps(section[..section.IndexOf('\n')], block.Groups)
        select step;

    /// <summary>The shown lines must appear in their order. Numbers and spacing may differ, and an ellipsis replaces any text.</summary>
    /// <returns>The first shown line that the output lacks, or null.</returns>
    public string? FindMissing(string output)
    {
        IEnumerable<string> rest = output.Split('\n');
        foreach (string line in Shown.Where(static l => l != "…"))
        {
            Regex pattern = new($@"^\s*{Token().Replace(line.Trim(), Pattern)}\s*$");
            string[] from = [.. rest.SkipWhile(l => !pattern.IsMatch(l))];
            if (from is [])
                return line;
            rest = from[1..];
        }
        return null;
    }

    private static IEnumerable<GuideStep> Steps(string heading, GroupCollection block) =>
        block["kind"].Value switch
        {
            "console" => Prompt()
                .Matches(block["text"].Value)
                .Select(m => new GuideStep(
                    heading,
                    m.Groups["host"].Value,
                    m.Groups["command"].Value,
                    [.. m.Groups["shown"].Captures.Select(static c => c.Value)]
                )),
            "sh" => [new(heading, "node1 node2 node3", block["text"].Value, [])],
            _ => [new(heading, "", $"cat >{block["file"]} <<'END OF FILE'\n{block["text"]}END OF FILE", [])],
        };

    private static string Pattern(Match token) =>
        token.Value[0] switch
        {
            '…' => ".*",
            ' ' => @"\s*",
            '-' => "-+",
            >= '0' and <= '9' => @"\d+",
            _ => Regex.Escape(token.Value),
        };

    [GeneratedRegex(@"(`(?<file>[\w./~-]+)`:\n\n```(sql|jsonc|dotenv)|```(?<kind>console|sh))\n(?<text>.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"^(\$|(?<host>node\d)#) (?<command>(.*\\\n)*.*)\n((?!\$ |node\d# )(?<shown>.+)\n|\n)*", RegexOptions.Multiline)]
    private static partial Regex Prompt();

    [GeneratedRegex(@"\d+| +|-+|.")]
    private static partial Regex Token();

    [GeneratedRegex(@"^error: |: problem: |\] plan: \d")]
    private static partial Regex Failure();
}
