using System.Text;

namespace HAPostgres.Runtime.Secrets;

/// <summary>The entries of a <c>.env</c> file. An edit preserves the bytes of all comments and of the other entries.</summary>
internal sealed class EnvDocument
{
    /// <summary>Raw has one character for each byte, so it can hold a comment that is not valid UTF-8.</summary>
    private readonly List<(string Raw, EnvEntry Entry)> _entries = [];

    private readonly string _newline;

    /// <exception cref="DeployException">A line is invalid. The message does not quote it, because it may contain a secret.</exception>
    public EnvDocument(string path, byte[] content)
    {
        string raw = FileEncoding.IsUtf8(content)
            ? Encoding.Latin1.GetString(content is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : content)
            : Encode(FileEncoding.Decode(content));
        _newline = raw.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
        string[] lines = raw.Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        for (int first = 0, end; first < lines.Length - (lines[^1].Length == 0 ? 1 : 0); first = end)
        {
            end = EndOfEntry(lines, first);
            string entry = string.Join(_newline, lines[first..end]);
            _entries.Add((entry, Parse(path, first + 1, Decode(string.Join('\n', lines[first..end])))));
        }
    }

    public byte[] Content => Encoding.Latin1.GetBytes(string.Concat(_entries.Select(e => e.Raw + _newline)));

    /// <summary>The last assignment applies, but NAME=value takes precedence, because previous releases read only that form.</summary>
    public Dictionary<string, string> Values() =>
        _entries
            .Select(static e => e.Entry)
            .Where(static e => e.Name.Length > 0)
            .GroupBy(static e => e.Name)
            .ToDictionary(
                static g => g.Key,
                static g =>
                    g.LastOrDefault(static e => !e.Exported && !e.UsesColon)?.Value is { Length: > 0 } plain ? plain : g.Last().Value
            );

    /// <summary>Replaces all assignments of a name, or removes them if the value is null. Their comments become separate lines.</summary>
    public void Set(string name, string? value)
    {
        int last = _entries.FindLastIndex(e => e.Entry.Name == name);
        if (value is not null)
        {
            string line = (last >= 0 && _entries[last].Entry.Exported ? "export " : "") + EnvEntry.Format(name, value);
            _entries.Insert(last >= 0 ? last + 1 : _entries.Count, (Encode(line), EnvEntry.Parse(line)!));
        }
        for (int i = last; i >= 0; i--)
        {
            (string raw, EnvEntry entry) = _entries[i];
            if (entry.Name == name && entry.Comment.Length > 0)
                _entries[i] = ("#" + string.Join('#', raw.Split('#')[^entry.Comment.AsSpan().Count('#')..]), new("", "", entry.Comment));
            else if (entry.Name == name)
                _entries.RemoveAt(i);
        }
    }

    /// <summary>A quoted value can span lines. It never includes the assignment of a secret, whose name has an underscore.</summary>
    private static int EndOfEntry(string[] lines, int first)
    {
        if (EnvEntry.Parse(lines[first])?.Value is not [('"' or '\'') and var quote, ..] value || !IsUnclosed(lines[first], value))
            return first + 1;
        for (int i = first + 1; i < lines.Length && EnvEntry.Parse(lines[i])?.Name.Contains('_', StringComparison.Ordinal) != true; i++)
        {
            if (lines[i].Split(quote, 2) is [_, var rest])
                return rest.Trim() is "" or ['#', ..] ? i + 1 : first + 1;
        }
        return first + 1;
    }

    private static bool IsUnclosed(string line, string value) =>
        line.AsSpan().Count(value[0]) == 1 && line[line.AsSpan().IndexOfAny('"', '\'')] == value[0];

    private static EnvEntry Parse(string path, int line, string text)
    {
        EnvEntry entry = EnvEntry.Parse(text)
            ?? throw DeployException.PreconditionMissing(
                $"{path}({line}): the line is neither an assignment nor a comment.",
                "Write NAME=value on one line, or start the line with #. If the line looks correct, save the file as UTF-8."
            );
        if (!entry.Value.Contains(FileEncoding.Invalid, StringComparison.Ordinal))
            return entry;
        TextPosition at = new SourceText(path, text).PositionOf(text.IndexOf(FileEncoding.Invalid, StringComparison.Ordinal));
        throw DeployException.PreconditionMissing(
            $"{path}({line + at.Line},{at.Column + 1}): the value has bytes that are not valid in the file's encoding.",
            "Save the file as UTF-8."
        );
    }

    private static string Encode(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    private static string Decode(string raw) => FileEncoding.Decode(Encoding.Latin1.GetBytes(raw));
}
