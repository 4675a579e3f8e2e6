using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.Upgrade;

[JsonConverter(typeof(JsonStringEnumConverter<UpgradeStage>))]
internal enum UpgradeStage
{
    /// <summary>The members may be stopped. The phase in etcd tells how far the switch has progressed.</summary>
    Switching,

    /// <summary>The new version serves clients, and one member keeps the old version.</summary>
    Serving,
    Finishing,
    RollingBack,
}

/// <summary>The data of an upgrade's checkpoint. With it, the upgrade can be finished or rolled back whatever the manifest says.</summary>
internal sealed record UpgradeRecord
{
    public required string Id { get; init; }

    public required int From { get; init; }

    public required int To { get; init; }

    public required string Leader { get; init; }

    /// <summary>The member that keeps the old version.</summary>
    public required string Kept { get; init; }

    /// <summary>The number of the last deployment of the old version.</summary>
    public required int Previous { get; init; }

    /// <summary>The previous deployment with the new members and repositories, in the format of a deployment record.</summary>
    public required JsonObject Target { get; init; }

    public UpgradeStage Stage { get; init; }

    public double TrialSeconds { get; init; }

    /// <summary>The digest of the collation dependencies that the trial checked.</summary>
    public string Collations { get; init; } = "";

    /// <summary>The subjects of the steps after the switch that have not succeeded yet.</summary>
    public IReadOnlyList<string> Pending { get; init; } = ["extensions", "statistics", "backups"];

    /// <summary>Whether the repositories accept WAL of the new version. A running backup would block a second stanza update.</summary>
    public bool Archives { get; init; }

    public static UpgradeRecord Of(UnfinishedOperation operation) => operation.Data.Deserialize<UpgradeRecord>()!;

    public Checkpoint Checkpoint(string cluster)
    {
        (string command, string purpose) = Stage switch
        {
            UpgradeStage.Finishing => ("deploy --finish", "to continue"),
            UpgradeStage.RollingBack => ("deploy --rollback", "to continue the rollback"),
            UpgradeStage.Serving when Pending.Count == 0 => (
                "deploy --finish",
                $"to keep version {To}, or 'deploy --rollback' to return to version {From} without the later writes"
            ),
            _ => ("deploy", $"to continue, or 'deploy --rollback' to return to version {From}"),
        };
        string pending = Pending.Count > 0 ? $"; not updated yet: {string.Join(", ", Pending)}" : "";
        return Workflows.Checkpoint.Of($"an upgrade of {cluster} from PostgreSQL {From} to {To}", command, purpose, this) with
        {
            Standing =
                Stage == UpgradeStage.Serving ? $"{Kept} is stopped and keeps version {From}, so redundancy is reduced{pending}" : null,
        };
    }
}
