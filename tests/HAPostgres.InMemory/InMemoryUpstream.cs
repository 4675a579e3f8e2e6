using System.Globalization;

namespace HAPostgres.InMemory;

/// <summary>The leader of another cluster, which follows this one or is followed by it, and how far the WAL of both reaches.</summary>
internal sealed class InMemoryUpstream
{
    /// <summary>Where the WAL of this cluster ends, in bytes.</summary>
    public const long End = 0x3000000;

    /// <summary>Whether it follows, and takes no writes.</summary>
    public bool IsStandby { get; set; }

    /// <summary>How much WAL it has more than this cluster; less than 0 where it lacks some.</summary>
    public long Ahead { get; set; }

    /// <summary>Why it does not answer; null where it does.</summary>
    public string? Silence { get; set; }

    /// <summary>The timeline of this cluster, and those that it left: "1|", "3|1@0/2000000 2@0/2800000".</summary>
    public string OwnHistory { get; set; } = "1|";

    /// <summary>The same of the other one.</summary>
    public string History { get; set; } = "1|";

    /// <param name="follows">Whether this cluster follows it.</param>
    public JobAnswer Positions(bool follows) =>
        new(
            $"""
            position|own|{(follows ? "standby" : "primary")}|{(follows ? "2026-11-30 10:41:58" : "")}|{Place(OwnHistory, End)}
            {(
                Silence is { } why
                    ? $"silent|other|{why}"
                    : $"position|other|{(IsStandby ? "standby" : "primary")}||{Place(History, End + Ahead)}"
            )}
            """
        );

    /// <summary>Where the newest WAL file begins that it has archived.</summary>
    public long Archived { get; set; } = End;

    public JobAnswer Archive() =>
        Silence is { } why
            ? new("", 1, why)
            : new(
                $"archive|1|{long.Parse(History.Split('|')[0], CultureInfo.InvariantCulture):X8}{Archived >> 32:X8}{(Archived >> 24) & 0xff:X8}|{History}"
            );

    /// <summary>The begin of the record that a shutdown writes.</summary>
    public static JobAnswer LastPosition() => new($"{End - 120}");

    // The system identifier, the timeline, the position, and the timelines before.
    private static string Place(string history, long bytes)
    {
        string[] parts = history.Split('|');
        return $"1|{parts[0]}|0/{bytes:X}|{parts[1]}";
    }
}
