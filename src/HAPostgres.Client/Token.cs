using System.Buffers.Binary;
using Npgsql;
using NpgsqlTypes;

namespace HAPostgres.Client;

/// <summary>
/// Identifies a transaction in the outcome table. Tokens are version 7 UUIDs, which .NET 8 cannot generate. They start with the time, so
/// that consecutive commits change the same index page and cause fewer full-page writes.
/// </summary>
internal static class Token
{
    /// <summary>Rows are deleted after one hour. The margin covers slow queries and clock differences.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(55);

    public static Guid New(DateTimeOffset time)
    {
        Span<byte> token = stackalloc byte[16];
        Guid.NewGuid().TryWriteBytes(token, bigEndian: true, out _);
        Span<byte> milliseconds = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(milliseconds, time.ToUnixTimeMilliseconds());
        milliseconds[2..].CopyTo(token);
        token[6] = (byte)((token[6] & 0x0F) | 0x70);
        return new(token, bigEndian: true);
    }

    /// <summary>Whether the token's row may have been deleted. The client has never written a UUID of another version.</summary>
    public static bool IsExpired(Guid token)
    {
        byte[] bytes = token.ToByteArray(bigEndian: true);
        long created = (long)(BinaryPrimitives.ReadUInt64BigEndian(bytes) >> 16);
        return bytes[6] >> 4 == 7 && DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - created > Lifetime.TotalMilliseconds;
    }

    public static NpgsqlParameter Parameter(Guid token) =>
        new NpgsqlParameter<Guid> { TypedValue = token, NpgsqlDbType = NpgsqlDbType.Uuid };
}
