using System.Text.Json;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Patroni;

/// <summary>The end of a timeline.</summary>
internal sealed record TimelineEnd(int Timeline, string Position, string Reason, string At, string Leader)
{
    /// <param name="json">Patroni's rows: timeline, position, reason, and in newer rows the time and the new leader.</param>
    public static IReadOnlyList<TimelineEnd> Parse(string json) => [.. JsonElement.Parse(json).EnumerateArray().Select(Read)];

    private static TimelineEnd Read(JsonElement row)
    {
        string Cell(int index) => index < row.GetArrayLength() ? row[index].ToString() : "";
        return new(row[0].GetInt32(), TimelineHistory.Position(row[1].GetInt64()), Cell(2), Cell(3), Cell(4));
    }
}
