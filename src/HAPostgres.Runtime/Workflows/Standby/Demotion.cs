using System.Text.Json;
using System.Text.Json.Serialization;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Standby;

[JsonConverter(typeof(JsonStringEnumConverter<DemotionMethod>))]
internal enum DemotionMethod
{
    /// <summary>The cluster is already a standby.</summary>
    None,

    /// <summary>The members stop, and start as standbys after the other cluster has received all WAL.</summary>
    HandOver,

    /// <summary>Patroni stops the leader immediately and rewinds it to the point at which the other cluster was promoted.</summary>
    Rewind,

    /// <summary>The members of a diverged standby cluster copy all data again.</summary>
    Copy,
}

/// <summary>The state of a demotion, which is also the data of its checkpoint.</summary>
/// <param name="History">The leader's history, which cannot be read while it is stopped. Only a handover has one.</param>
/// <param name="Prepared">Whether the WAL has arrived or the data is renamed, so that the members may start as standbys.</param>
internal sealed record Demotion(DemotionMethod Method, string? Leader, TimelineHistory? History = null, bool Prepared = false)
{
    /// <summary>The history contains tuples.</summary>
    private static readonly JsonSerializerOptions s_json = new() { IncludeFields = true };

    [JsonIgnore]
    public IReadOnlyList<DeployedMember> Members { get; init; } = [];

    public static Demotion? Of(UnfinishedOperation? operation) => operation?.Data.Deserialize<Demotion>(s_json);

    public Checkpoint Checkpoint(string cluster) =>
        Workflows.Checkpoint.Of(
            $"a demotion of {cluster}",
            Method == DemotionMethod.HandOver ? "demote" : "demote --discard-writes",
            "to finish it, or 'demote --abandon' to start the members without finishing it",
            JsonSerializer.SerializeToElement(this, s_json)
        );
}
