using System.Text.Json;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Patroni;

/// <summary>
/// How far replicas have received WAL. With quorum commit a row is acknowledged once any of them has it, so a replica's role does not say
/// whether it has them all.
/// </summary>
/// <param name="Positions">By member: its timeline, and the end of the WAL that it has, in bytes since the begin of all WAL.</param>
internal sealed record ReceivedWal(IReadOnlyDictionary<string, (long Timeline, long Bytes)> Positions)
{
    public static ReceivedWal None { get; } = new(new Dictionary<string, (long, long)>());

    /// <summary>Asks all running replicas.</summary>
    public static async Task<ReceivedWal> AskAsync(CommandContext context, ClusterView view, CancellationToken cancel)
    {
        List<string> names = [.. view.Replicas.Where(static r => r.IsRunning).Select(static r => r.Name)];
        return names.Count == 0 ? None : Read(await PatroniApi.AskEachAsync(context, "GET", "/patroni", "", names, cancel));
    }

    /// <summary>The member, and those that have no WAL that it lacks. Empty if the member's position is unknown.</summary>
    public string[] CoveredBy(string member) =>
        Positions.TryGetValue(member, out (long, long) own)
            ? [.. Positions.Where(other => other.Value.CompareTo(own) <= 0).Select(static other => other.Key)]
            : [];

    public override string ToString() =>
        Positions.Count == 0
            ? "no replica reported its position"
            : string.Join(
                ", ",
                Positions
                    .OrderBy(static p => p.Key, StringComparer.Ordinal)
                    .Select(static p => $"{p.Key}: timeline {p.Value.Timeline}, {TimelineHistory.Position(p.Value.Bytes)}")
            );

    internal static ReceivedWal Read(IEnumerable<PatroniAnswer> answers)
    {
        Dictionary<string, (long, long)> positions = [];
        foreach (PatroniAnswer answer in answers)
        {
            JsonElement root = JsonElement.Parse(answer.Text);
            // A member whose PostgreSQL does not run names no position.
            if (
                root.Number("timeline") is { } timeline
                && root.TryGetProperty("xlog", out JsonElement wal)
                && wal.Number("received_location") is { } received
                && wal.Number("replayed_location") is { } replayed
            )
                positions[answer.Member] = (timeline, Math.Max(received, replayed));
        }
        return new ReceivedWal(positions);
    }
}
