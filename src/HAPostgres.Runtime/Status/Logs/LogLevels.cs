using System.Text.RegularExpressions;

namespace HAPostgres.Runtime.Status.Logs;

/// <summary>
/// How serious the lines of one task are, by the words of whatever wrote them. A line without such a word goes on from the one before it,
/// such as a detail or a stack trace.
/// </summary>
/// <param name="service">Its name inside the stack.</param>
internal sealed partial class LogLevels(string service)
{
    public const string Info = "info";
    public const string Warning = "warning";
    public const string Error = "error";

    /// <summary>From the least serious one on.</summary>
    public static readonly string[] All = [Info, Warning, Error];

    private string? _last;

    /// <returns>One of <see cref="All"/>; null where it is not known.</returns>
    public string? Of(string text)
    {
        // Its lines about connections and servers have no level.
        if (service == ServiceNames.HAProxy)
            _last = Info;
        if (OwnMessage().IsMatch(text))
            _last = null;
        else if (Stated().Match(text) is { Success: true } found)
            _last = found.Groups["level"].Value.ToUpperInvariant() switch
            {
                "WARN" or "WARNING" or "IS DOWN" => Warning,
                "ERROR" or "FATAL" or "PANIC" or "DPANIC" or "CRITICAL" or "ALERT" or "EMERG" or "HAS NO SERVER AVAILABLE" => Error,
                _ => Info,
            };
        return _last;
    }

    /// <param name="least">One of <see cref="All"/>; null for all lines.</param>
    /// <param name="level">Of a line; one that is not known may be anything, and is shown.</param>
    public static bool Shows(string? least, string? level) =>
        least is null || level is null || Array.IndexOf(All, level) >= Array.IndexOf(All, least);

    /// <summary>PostgreSQL, PgBouncer, Patroni, pgBackRest, etcd, the exporters, HAProxy.</summary>
    [GeneratedRegex(
        """
            \b(?<level>DEBUG\d?|LOG|INFO|NOTICE|WARNING|ERROR|FATAL|PANIC):\x20\x20
            | ^[-\d]+\x20[:.\d]+\x20\w+\x20\[\d+\]\x20(?<level>NOISE|DEBUG|LOG|INFO|WARNING|ERROR|FATAL)\x20
            | ^[-\d]+\x20[:\d]+,\d+\x20(?<level>[A-Z]+):\x20
            | \bP\d\d\x20+(?<level>[A-Z]+):\x20
            | ^\{"level":"(?<level>\w+)"
            | ^(?:time|ts)=.*?\blevel=(?<level>\w+)
            | ^\[(?<level>[A-Z]+)\]\x20
            | ^Server\x20\S+\x20(?<level>is\x20DOWN)
            | ^backend\x20\S+\x20(?<level>has\x20no\x20server\x20available)
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex Stated();

    /// <summary>Of a script in an image, such as "entrypoint: …", which has no levels.</summary>
    [GeneratedRegex("^[a-z]+(-[a-z]+)*: ", RegexOptions.None, matchTimeoutMilliseconds: 5000)]
    private static partial Regex OwnMessage();
}
