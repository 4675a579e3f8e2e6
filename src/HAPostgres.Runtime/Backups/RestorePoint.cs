using System.Globalization;
using System.Text;
using System.Text.Json;

namespace HAPostgres.Runtime.Repositories;

/// <summary>A moment that <c>restore-point</c> gave a name, as a repository knows it.</summary>
/// <param name="Repository">The repository's service.</param>
/// <param name="Name">1 to 63 bytes.</param>
/// <param name="Position">In the WAL, such as "0/6000128".</param>
/// <param name="Time">When it was made.</param>
public sealed record RestorePoint(string Repository, string Name, string Position, DateTimeOffset Time)
{
    private const string Key = "restore-point-";

    /// <summary>The annotation of a backup that says it.</summary>
    /// <param name="time">In UTC.</param>
    internal static string Note(string name, string position, string time) =>
        // In hexadecimal digits: a quote in a key makes pgBackRest's list of backups unreadable.
        $"{Key}{Convert.ToHexStringLower(Encoding.UTF8.GetBytes(name))}={position} {time}";

    /// <param name="backup">What pgBackRest says of a backup.</param>
    internal static IEnumerable<RestorePoint> Read(JsonElement backup, string repository) =>
        backup.TryGetProperty("annotation", out JsonElement notes) && notes.ValueKind == JsonValueKind.Object
            ? notes
                .EnumerateObject()
                .Where(static n => n.Name.StartsWith(Key, StringComparison.Ordinal))
                .Select(n =>
                {
                    string[] words = n.Value.GetString()!.Split(' ', 2);
                    return new RestorePoint(
                        repository,
                        Encoding.UTF8.GetString(Convert.FromHexString(n.Name[Key.Length..])),
                        words[0],
                        DateTimeOffset.Parse(words[1], CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal)
                    );
                })
            : [];
}
