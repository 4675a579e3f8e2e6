using System.Text.Json;

namespace HAPostgres.Runtime.Backups;

/// <summary>The disk that a repository is on, in bytes.</summary>
/// <param name="Free">What is free.</param>
/// <param name="Spare">What backups leave to the WAL.</param>
/// <param name="Needed">What the next full backup takes, by the last one; 0 where there was none.</param>
internal sealed record RepositoryRoom(long Free, long Spare, long Needed)
{
    internal static RepositoryRoom Read(JsonElement room) =>
        new(room.GetProperty("free").GetInt64(), room.GetProperty("spare").GetInt64(), room.GetProperty("needed").GetInt64());
}
