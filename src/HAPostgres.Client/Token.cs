using System.Buffers.Binary;
using Npgsql;
using NpgsqlTypes;

namespace HAPostgres.Client;

/// <summary>
/// Identifies a transaction in the outcome table. Tokens are version 7 UUIDs. They start with the time, so that consecutive commits change
/// the same index page and cause fewer full-page writes.
/// </summary>
internal static class Token
{
    /// <summary>Rows are deleted after one hour. The margin covers slow queries and clock differences.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(55);

    /// <summary>Whether the token's row may have been deleted. The client has never written a UUID of another version.</summary>
    public static bool IsExpired(Guid token)
    {
        long created = (long)(BinaryPrimitives.ReadUInt64BigEndian(token.ToByteArray(bigEndian: true)) >> 16);
        return token.Version == 7 && DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - created > Lifetime.TotalMilliseconds;
    }

    public static NpgsqlParameter Parameter(Guid token) =>
        new NpgsqlParameter<Guid> { TypedValue = token, NpgsqlDbType = NpgsqlDbType.Uuid };
}
