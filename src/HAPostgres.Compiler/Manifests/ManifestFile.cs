namespace HAPostgres;

/// <summary>The text of a manifest and where it came from.</summary>
internal sealed record ManifestFile(string Path, string Text)
{
    /// <summary>In characters. This is about four times the size of the Swarm config that stores the resolved manifest.</summary>
    internal const int MaxLength = 4_000_000;

    /// <summary>If the file is too long, this reads only enough of it for the compiler to reject it.</summary>
    internal static ManifestFile Read(string path)
    {
        using var reader = new StreamReader(path);
        char[] text = new char[MaxLength + 1];
        return new(path, new string(text, 0, reader.ReadBlock(text, 0, text.Length)));
    }
}
