using System.Globalization;
using System.Text.Json;

namespace HAPostgres.Runtime.Repositories;

/// <summary>What the last verification of a repository found.</summary>
/// <param name="Repository">The repository's service.</param>
/// <param name="Passed">Whether the newest usable backup was restored with all archived WAL, and no check found a new fault.</param>
/// <param name="Message">What failed; empty where nothing did.</param>
/// <param name="Recovered">The last transaction that the restored copy had, in UTC; empty where it had none since the backup.</param>
/// <param name="Ended">When it ended.</param>
public sealed record VerificationResult(string Repository, bool Passed, string Message, string Recovered, DateTimeOffset Ended)
{
    /// <summary>
    /// From its start until the restored PostgreSQL had recovered; null where it did not, and in results of images that did not say it.
    /// </summary>
    public TimeSpan? RestoreTime { get; init; }

    /// <summary>
    /// The time, chosen at random, to which the backup was restored first; null where the archive ended right after the backup, and in
    /// results of images that did not do it.
    /// </summary>
    public DateTimeOffset? Target { get; init; }

    /// <summary>
    /// How many of the leader's heartbeats the copy was compared with: those until <see cref="Target"/>, or all where that is null. 0 where
    /// the cluster had written none yet, null where the verification failed before, and in results of images that did not compare them.
    /// </summary>
    public int? Heartbeats { get; init; }

    /// <summary>
    /// True if a stage of the verification could not run, for example after a timeout or on a full disk. It then found no fault, and
    /// <see cref="Passed"/> is false.
    /// </summary>
    public bool Inconclusive { get; init; }

    /// <summary>True if none of the backups that the verification checked exists any longer.</summary>
    public bool Outdated { get; init; }

    /// <summary>True if the trial restore passed and nothing failed, even if the checksums could not be verified.</summary>
    internal bool ProvesRestore => !Outdated && (Passed || (Inconclusive && TrialPassed));

    /// <summary>False in the results of earlier releases, which do not record it.</summary>
    private bool TrialPassed { get; init; }

    /// <param name="json">The result of hapg_agent/repository/verification.py.</param>
    /// <exception cref="JsonException">The text is not that.</exception>
    internal static VerificationResult Parse(string repository, string json) => Read(repository, JsonElement.Parse(json));

    internal static VerificationResult Read(string repository, JsonElement root) =>
        new(
            repository,
            root.GetProperty("ok").GetBoolean(),
            root.GetProperty("message").GetString()!,
            root.GetProperty("recovered").GetString()!,
            DateTimeOffset.FromUnixTimeSeconds(root.GetProperty("ended").GetInt64())
        )
        {
            Inconclusive = root.TryGetProperty("conclusive", out JsonElement conclusive) && !conclusive.GetBoolean(),
            RestoreTime = root.Number("recoveredAt") is { } at ? TimeSpan.FromSeconds(at - root.GetProperty("started").GetInt64()) : null,
            Target =
                root.TryGetProperty("target", out JsonElement target) && target.GetString() is { Length: > 0 } time
                    ? DateTimeOffset.Parse(time, CultureInfo.InvariantCulture)
                    : null,
            Heartbeats = (int?)root.Number("heartbeats"),
            TrialPassed = root.TryGetProperty("trialPassed", out JsonElement trial) && trial.GetBoolean(),
        };

    /// <summary>One word for a table.</summary>
    internal string Outcome =>
        Passed ? (Outdated ? "outdated" : "passed")
        : Inconclusive ? "unknown"
        : "FAILED";

    internal string Text =>
        Passed && Outdated
            ? $"the current backups are not verified. The backups that were verified at {StoredBackup.Utc(Ended)} no longer exist"
        : Passed
            ? $"verified at {StoredBackup.Utc(Ended)}, restored up to "
                + $"{(Recovered.Length > 0 ? $"{Recovered} UTC" : "the newest backup")}{Compared}"
        : $"the verification at {StoredBackup.Utc(Ended)} {(Inconclusive ? "could not run" : "failed")}: {Message}";

    private string Compared =>
        Heartbeats switch
        {
            null => "",
            0 => ", no heartbeats to compare",
            _ => string.Create(CultureInfo.InvariantCulture, $", all {Heartbeats} heartbeats present{At}"),
        };

    private string At => Target is { } time ? $" at {StoredBackup.Utc(time)}" : "";
}
