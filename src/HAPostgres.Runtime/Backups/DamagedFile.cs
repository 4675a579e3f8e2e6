using System.Text.Json;

namespace HAPostgres.Runtime.Backups;

/// <summary>A file of the database in which a backup met pages with a wrong checksum.</summary>
/// <param name="Database">Its name; empty for what all databases share.</param>
/// <param name="File">Below the data directory.</param>
/// <param name="Pages">Such as "3-4, 9"; empty where the file has no whole number of pages.</param>
internal sealed record DamagedFile(string Database, string File, string Pages)
{
    /// <summary>What the file belongs to, such as "table public.orders"; null where no member could say it.</summary>
    public string? Relation { get; init; }

    internal static DamagedFile Read(JsonElement file) =>
        new(file.GetProperty("database").GetString()!, file.GetProperty("file").GetString()!, file.GetProperty("pages").GetString()!);

    internal string Text =>
        $"{(Relation is null ? $"file {File}" : $"{Relation} (file {File})")}{(Database.Length > 0 ? $" in database {Database}" : "")}"
        + $"{(Pages.Length > 0 ? $", pages {Pages}" : "")}";
}
