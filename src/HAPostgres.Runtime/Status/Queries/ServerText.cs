using System.Text;
using HAPostgres.Runtime.Postgres;
using Npgsql;

namespace HAPostgres.Runtime.Status.Queries;

/// <summary>
/// Reads text that may be invalid in this session's encoding. The server does not convert other sessions' statements or the names in
/// shared catalogs. A byte that cannot be decoded becomes U+FFFD.
/// </summary>
internal sealed class ServerText(NpgsqlConnection connection, CancellationToken cancel)
{
    private const int LongestCharacter = 4;

    public async Task<string> ReadAsync(string query) =>
        Encoding.UTF8.GetString(await Database.ScalarAsync<byte[]>(connection, $"SELECT textsend(({query}))", cancel));

    /// <summary>The server converts the text, because .NET lacks several of its encodings.</summary>
    public async Task<string> DecodeAsync(byte[] text, string? encoding)
    {
        bool converts = encoding is not (null or "UTF8" or "SQL_ASCII") && !Ascii.IsValid(text);
        // The text may have been truncated within a character.
        for (int cut = 0; converts && cut < Math.Min(LongestCharacter, text.Length); cut++)
        {
            await using NpgsqlCommand command = new("SELECT convert_from($1, $2::name)", connection);
            command.Parameters.AddWithValue(text[..^cut]);
            command.Parameters.AddWithValue(encoding!);
            try
            {
                return (string)(await command.ExecuteScalarAsync(cancel))!;
            }
            catch (PostgresException e) when (IsConversionError(e))
            {
                converts = e.SqlState == PostgresErrorCodes.CharacterNotInRepertoire;
            }
        }
        return Encoding.UTF8.GetString(text);
    }

    /// <summary>MULE_INTERNAL has no conversion function to UTF8.</summary>
    public static bool IsConversionError(PostgresException e) =>
        e.SqlState
            is PostgresErrorCodes.CharacterNotInRepertoire
                or PostgresErrorCodes.UntranslatableCharacter
                or PostgresErrorCodes.UndefinedFunction;
}
