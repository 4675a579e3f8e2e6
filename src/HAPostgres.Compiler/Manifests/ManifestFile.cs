namespace HAPostgres;

/// <summary>The text of a manifest and where it came from.</summary>
internal sealed record ManifestFile(string Path, string Text)
{
    /// <summary>In characters. This is about four times the size of the Swarm config that stores the resolved manifest.</summary>
    internal const int MaxLength = 4_000_000;

    /// <summary>If the file is too long, this reads only enough of it for the compiler to reject it.</summary>
    internal static ManifestFile Read(string path)
    {
        // A character or a byte order mark has at most four bytes.
        const int MaxBytes = 4 * (MaxLength + 2);
        using FileStream file = File.OpenRead(path);
        using var content = new MemoryStream();
        byte[] buffer = new byte[65536];
        while (content.Length < MaxBytes && file.Read(buffer, 0, buffer.Length) is > 0 and int count)
            content.Write(buffer, 0, count);
        return new(path, FileEncoding.Decode(content.ToArray()));
    }
}
