using System.Text.Json;

namespace HAPostgres.Runtime.Client;

/// <summary>A trimmed program has no reflection for JSON, and would fail somewhere in the middle of its work.</summary>
internal static class Reflection
{
    public const string Needed =
        "HAPostgres.Runtime does not support trimming or native AOT, because it uses reflection for JSON. Publish the application "
        + "without PublishTrimmed and PublishAot.";

    public static bool IsThere => JsonSerializer.IsReflectionEnabledByDefault;
}
