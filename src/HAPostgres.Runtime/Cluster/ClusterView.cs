using System.Globalization;
using System.Text.Json;

namespace HAPostgres.Runtime.Cluster;

/// <summary>Patroni's own view of the cluster at one moment: its <c>GET /cluster</c>.</summary>
internal sealed record ClusterView(IReadOnlyList<MemberView> Members, bool Paused)
{
    public MemberView? Leader => Members.FirstOrDefault(static m => m.IsLeader);

    /// <summary>The leader, where its PostgreSQL runs: Patroni names whoever holds the role, also while it does not.</summary>
    public MemberView? ServingLeader => Leader is { } leader && MemberView.Serves(leader.Role, leader.State) ? leader : null;

    /// <summary>
    /// Whether the leader itself follows the leader of another cluster: nothing here takes writes, and no commit waits for a replica.
    /// </summary>
    public bool IsStandby => Leader?.Role == MemberView.StandbyLeader;

    public IEnumerable<MemberView> Replicas => Members.Where(static m => !m.IsLeader);

    public static ClusterView Parse(string json)
    {
        JsonElement root = JsonElement.Parse(json);
        JsonElement[] all = root.TryGetProperty("members", out JsonElement list) ? [.. list.EnumerateArray()] : [];
        bool isStandby = all.Any(static m => MemberView.From(m, false).Role == MemberView.StandbyLeader);
        return new(
            [.. all.Select(m => MemberView.From(m, isStandby)).OrderBy(static m => m.Name, StringComparer.Ordinal)],
            root.IsTrue("pause")
        );
    }
}

/// <param name="Role">"leader", "standby_leader", "replica", "sync_standby" or "quorum_standby".</param>
/// <param name="State">"running" for a leader, "streaming" for a replica that receives.</param>
/// <param name="Lag">Bytes of WAL that are not replayed yet; null if unknown. Each member publishes its position once per loopWait.</param>
internal sealed record MemberView(string Name, string Role, string State, long? Timeline, long? Lag, bool PendingRestart)
{
    /// <summary>Bytes of WAL that the replica has not received yet, which a promotion would lose; null if unknown.</summary>
    public long? ReceiveLag { get; init; } = Lag;

    public bool IsLeader => LeadsAs(Role);

    /// <summary>Whether its PostgreSQL accepts connections.</summary>
    public bool IsRunning => State is "running" or "streaming" or FromArchive;

    public bool IsSynchronous => IsDesignated || IsOfQuorum;

    /// <summary>Whether every commit waits for this replica, as in the mode "on".</summary>
    public bool IsDesignated => Role is "sync_standby";

    /// <summary>Whether it is one of several of which a commit waits for any.</summary>
    public bool IsOfQuorum => Role is "quorum_standby";

    public bool Streams(int postgresVersion) =>
        // Patroni 3.0, in older PostgreSQL 15 images, says "running" of replicas that stream.
        State == "streaming"
        || (postgresVersion < 17 && State == "running" && Lag is not null);

    /// <summary>Whether a member of that role and state leads and takes clients.</summary>
    public static bool Serves(string role, string state) =>
        LeadsAs(role) && (state == "running" || (role == StandbyLeader && state is "streaming" or FromArchive));

    /// <summary>The state of a member that replays WAL from an archive, and receives none.</summary>
    public const string FromArchive = "in archive recovery";

    /// <summary>The role of a leader that follows another cluster's.</summary>
    public const string StandbyLeader = "standby_leader";

    private static bool LeadsAs(string role) => role is "leader" or StandbyLeader or "master";

    public static MemberView From(JsonElement member, bool isStandby) =>
        new(
            Text(member, "name"),
            Text(member, "role"),
            Text(member, "state"),
            member.Number("timeline"),
            // A member with a Patroni before 4.1 publishes only the received position.
            member.Number("replay_lag") ?? member.Number("lag"),
            member.IsTrue("pending_restart") && !(isStandby && InheritsLimits(member))
        )
        {
            // Unlike "receive_lag", this includes WAL that was restored from an archive.
            ReceiveLag = member.Number("lag"),
        };

    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Name} {Role} {State}{(Timeline is null ? "" : $" timeline {Timeline}")}{(Lag is > 0 ? $" lag {Lag} B" : "")}"
        );

    /// <summary>No restart can lower a limit below that of the primary cluster.</summary>
    private static bool InheritsLimits(JsonElement member) =>
        member.TryGetProperty("pending_restart_reason", out JsonElement reasons)
        && reasons
            .EnumerateObject()
            .All(static p => PrimaryLimits.IsInherited(p.Name, Text(p.Value, "old_value"), Text(p.Value, "new_value")));

    private static string Text(JsonElement element, string name) =>
        element.TryGetProperty(name, out JsonElement value) ? value.ToString() : "";
}
