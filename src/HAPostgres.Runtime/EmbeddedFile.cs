namespace HAPostgres.Runtime;

/// <summary>Text files that are embedded in this assembly.</summary>
internal static class EmbeddedFile
{
    public static string Read(string name)
    {
        Stream? stream = typeof(EmbeddedFile).Assembly.GetManifestResourceStream(name);
        using StreamReader reader = new(stream ?? throw new InvalidOperationException($"The embedded resource {name} is missing."));
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }
}
