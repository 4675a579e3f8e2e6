using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Postgres;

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

    /// <summary>Where each earlier timeline of this cluster ended. The current timeline follows the last of them.</summary>
    public long[] OwnHistory { get; set; } = [];

    /// <summary>The same for the other cluster.</summary>
    public long[] History { get; set; } = [];

    /// <param name="follows">Whether this cluster follows it.</param>
    public JobAnswer Positions(WalPosition.Request request, bool follows)
    {
        WalPosition.Response own = new(follows, "1", OwnHistory.Length + 1, Past(OwnHistory), End, follows ? "2026-11-30 10:41:58" : "");
        WalPosition.Response other = new(IsStandby, "1", History.Length + 1, Past(History), End + Ahead, "");
        return JobAnswer.Of(JobAnswer.ReadEach(request.Servers.Keys, h => IsOther(h) ? Silence : null, h => IsOther(h) ? other : own));

        bool IsOther(string host) => request.Servers[host] == ContainerPorts.Upstream;
    }

    /// <summary>Where the newest WAL file begins that it has archived.</summary>
    public long Archived { get; set; } = End;

    public JobAnswer Archive()
    {
        int timeline = History.Length + 1;
        string newest = $"{timeline:X8}{Archived >> 32:X8}{(Archived >> 24) & 0xff:X8}";
        return Silence is { } why
            ? JobAnswer.Failure(why)
            : JobAnswer.Of(new UpstreamArchive.Response("1", newest, timeline, Past(History)));
    }

    /// <summary>The begin of the record that a shutdown writes.</summary>
    public static JobAnswer LastPosition() => JobAnswer.Of(End - 120);

    private static SortedDictionary<long, long> Past(long[] history) =>
        new(history.Index().ToDictionary(static h => h.Index + 1L, static h => h.Item));
}
