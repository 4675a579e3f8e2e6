using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using HAPostgres.Runtime.Backups;

namespace HAPostgres.Runtime.Commands;

/// <summary>The options of <c>restore</c> and <c>up</c> that select a recovery target.</summary>
internal static class RestoreTargetOptions
{
    private static readonly Option<DateTimeOffset?> s_time = new("--time")
    {
        Description = "Restore to this time, which must include a UTC offset, such as \"2026-11-30 10:42:00+00\".",
        HelpName = "time",
        CustomParser = ParseTime,
    };
    private static readonly Option<string?> s_name = new("--name")
    {
        Description = "Restore to this named restore point.",
        HelpName = "name",
    };
    private static readonly Option<string?> s_position = new("--lsn")
    {
        Description = "Restore to this WAL position (LSN).",
        HelpName = "position",
        CustomParser = ParsePosition,
    };
    private static readonly Option<string?> s_backup = new("--backup")
    {
        Description = "Restore to the end of this backup. 'backups' lists the labels.",
        HelpName = "label",
    };

    public static Option[] All => [s_time, s_name, s_position, s_backup];

    /// <exception cref="DeployException">More than one target is given.</exception>
    public static RestoreTarget? Read(ParseResult parsed)
    {
        List<RestoreTarget> given = [];
        if (parsed.GetValue(s_time) is { } time)
            given.Add(RestoreTarget.AtTime(time));
        if (parsed.GetValue(s_name) is { } name)
            given.Add(RestoreTarget.AtName(name));
        if (parsed.GetValue(s_position) is { } position)
            given.Add(RestoreTarget.AtPosition(position));
        if (parsed.GetValue(s_backup) is { } backup)
            given.Add(RestoreTarget.AtBackup(backup));
        return given.Count switch
        {
            0 => null,
            1 => given[0],
            _ => throw DeployException.BadUsage(
                "--time, --name, --lsn and --backup are mutually exclusive.",
                "Specify one target, or none to restore to the end of the archive."
            ),
        };
    }

    private static string ParsePosition(ArgumentResult result)
    {
        string text = result.Tokens[0].Value;
        if (text.Split('/') is not [_, _] parts || !parts.All(static p => p.Length is > 0 and <= 8 && p.All(char.IsAsciiHexDigit)))
            result.AddError($"'{text}' is not a WAL position. Use the format 0/3000028.");
        return text;
    }

    // An offset is asked for: the operator's time zone need not be the cluster's.
    private static DateTimeOffset? ParseTime(ArgumentResult result)
    {
        string text = result.Tokens[0].Value;
        if (
            DateTimeOffset.TryParseExact(
                text,
                ["yyyy-MM-dd HH:mm:sszz", "yyyy-MM-dd HH:mm:ss.FFFFFFzz", "yyyy-MM-dd HH:mm:sszzz", "yyyy-MM-dd HH:mm:ss.FFFFFFzzz"],
                CultureInfo.InvariantCulture,
                DateTimeStyles.None,
                out DateTimeOffset time
            )
        )
            return time;
        result.AddError($"'{text}' is not a time with a UTC offset. Use the format \"2026-11-30 10:42:00+00\".");
        return null;
    }
}
