using System.Text;

namespace HAPostgres.Runtime.Secrets;

/// <summary>The entries of a <c>.env</c> file. An edit preserves the bytes of all comments and of the other entries.</summary>
internal sealed class EnvDocument
{
    private readonly List<(byte[] Raw, EnvEntry Entry)> _entries = [];

    private readonly byte[] _newline;

    /// <exception cref="DeployException">A line is invalid. The message does not quote it, because it may contain a secret.</exception>
    public EnvDocument(string path, byte[] content)
    {
        using StreamReader reader = new(new MemoryStream(content));
        string text = reader.ReadToEnd();
        string[] lines = text.Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        // The result of an edit is UTF-8. If the file is too, its own bytes are kept, because a comment may have invalid ones.
        List<byte[]> raw = SplitLines(reader.CurrentEncoding is UTF8Encoding ? content : Encoding.UTF8.GetBytes(text));
        _newline = text.Contains("\r\n", StringComparison.Ordinal) ? [.. "\r\n"u8] : [.. "\n"u8];
        for (int first = 0, end; first < lines.Length - (lines[^1].Length == 0 ? 1 : 0); first = end)
        {
            // If files were concatenated, any line can start with a byte order mark.
            lines[first] = lines[first].TrimStart('\uFEFF');
            end = EndOfEntry(lines, first);
            byte[] entry = raw[first..end].Aggregate((before, line) => [.. before, .. _newline, .. line]);
            _entries.Add((entry, Parse(path, first + 1, string.Join('\n', lines[first..end]))));
        }
    }

    public byte[] Content => [.. _entries.SelectMany(e => e.Raw.Concat(_newline))];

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
            _entries.Insert(last >= 0 ? last + 1 : _entries.Count, (Encoding.UTF8.GetBytes(line), EnvEntry.Parse(line)!));
        }
        for (int i = last; i >= 0; i--)
        {
            (byte[] raw, EnvEntry entry) = _entries[i];
            if (entry.Name == name && entry.Comment.Length > 0)
                _entries[i] = (CommentOf(raw, entry), new("", "", entry.Comment));
            else if (entry.Name == name)
                _entries.RemoveAt(i);
        }
    }

    private static byte[] CommentOf(byte[] raw, EnvEntry entry)
    {
        int[] signs = [.. Enumerable.Range(0, raw.Length).Where(i => raw[i] == '#')];
        return raw[signs[^entry.Comment.AsSpan().Count('#')]..];
    }

    private static List<byte[]> SplitLines(ReadOnlySpan<byte> rest)
    {
        List<byte[]> lines = [];
        while (rest.IndexOfAny("\r\n"u8) is >= 0 and int end)
        {
            lines.Add([.. rest[..end]]);
            rest = rest[(end + (rest[end..].StartsWith("\r\n"u8) ? 2 : 1))..];
        }
        return [.. lines, [.. rest]];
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
        if (!entry.Value.Contains(SourceText.Replacement, StringComparison.Ordinal))
            return entry;
        TextPosition at = new SourceText(path, text).PositionOf(text.IndexOf(SourceText.Replacement, StringComparison.Ordinal));
        throw DeployException.PreconditionMissing(
            $"{path}({line + at.Line},{at.Column + 1}): {SourceText.ReplacementMessage}.",
            $"If U+FFFD is intended, remove the line, store the value in a file, and set {entry.Name}_FILE to its path."
        );
    }
}
