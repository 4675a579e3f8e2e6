using System.Text;

namespace HAPostgres;

/// <summary>Decodes a user's file. Invalid bytes are marked, so that a parser can reject them in values but not in comments.</summary>
internal static class FileEncoding
{
    /// <summary>Marks invalid bytes. Unicode reserves this code point for internal use, whereas U+FFFD can be part of a value.</summary>
    public const char Invalid = '\uFDD0';

    public const string InvalidMessage = "the bytes at this position are not valid in the file's encoding. Save the file as UTF-8";

    /// <summary>The encoding is UTF-8, unless a byte order mark specifies UTF-16 or UTF-32. The result has no byte order mark.</summary>
    public static string Decode(byte[] content)
    {
        var encoding = Encoding.GetEncoding(
            NameOf(content),
            EncoderFallback.ExceptionFallback,
            new DecoderReplacementFallback($"{Invalid}")
        );
        return encoding.GetString(content).TrimStart('\uFEFF');
    }

    public static bool IsUtf8(byte[] content) => NameOf(content) == "utf-8";

    private static string NameOf(byte[] content) =>
        content switch
        {
            [0xFF, 0xFE, 0, 0, ..] => "utf-32",
            [0, 0, 0xFE, 0xFF, ..] => "utf-32BE",
            [0xFF, 0xFE, ..] => "utf-16",
            [0xFE, 0xFF, ..] => "utf-16BE",
            _ => "utf-8",
        };
}
