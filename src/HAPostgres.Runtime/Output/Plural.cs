using System.Globalization;

namespace HAPostgres.Runtime.Output;

internal static class Plural
{
    /// <summary>A count with a regular noun, such as "1 step" or "2 steps".</summary>
    public static string Of(int count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count} {noun}{(count == 1 ? "" : "s")}");
}
