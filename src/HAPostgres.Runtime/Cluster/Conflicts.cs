using static HAPostgres.Runtime.Cluster.OperationKind;

namespace HAPostgres.Runtime.Cluster;

/// <summary>Which operation may start while another one is unfinished.</summary>
internal static class Conflicts
{
    /// <summary>Whether the operation stops the members and decides with which data or role they start again.</summary>
    public static bool IsOffline(UnfinishedOperation operation) =>
        operation is { Kind: OperationKind.Restore or Demote or OperationKind.Upgrade, Serves: false };

    /// <summary>Whether the operation can stay unfinished after its last step, until the user finishes it or rolls it back.</summary>
    public static bool AwaitsDecision(OperationKind kind) => kind is OperationKind.Upgrade or OperationKind.Import or Drain;

    public static bool Allows(OperationKind unfinished, OperationKind next) =>
        Replaces(unfinished, next)
        // A deployment may have failed because a role has no password, or because a standby cluster has outdated passwords.
        || (unfinished, next) is (OperationKind.Deploy, OperationKind.Rotation)
        // 'deploy' continues, finishes or rolls back an upgrade.
        || (unfinished, next) is (OperationKind.Upgrade, OperationKind.Deploy)
        // An import can last for days. A restore would rewind its state, and a rotation would lock its service out.
        || (unfinished, next) is (OperationKind.Import, OperationKind.Deploy or Promote or Stop or Start or Restart)
        // The restore of one database changes no service, and it may need a deployment that creates roles.
        || unfinished == OperationKind.DatabaseRestore
        || (next == OperationKind.DatabaseRestore && unfinished is OperationKind.Deploy or OperationKind.Import or Restart)
        // A rotation would publish new passwords while the repair's login is open.
        || (unfinished == Repair && next != Rotation)
        // Nothing may keep a host from returning. The drain itself has its own check.
        || next == Drain
        // A deployment repairs or replaces a host that does not return.
        || (unfinished == Drain && next is OperationKind.Deploy or OperationKind.DatabaseRestore)
        // An emergency cannot wait for a rolling change, which can be resumed afterwards.
        || (IsRolling(unfinished) && next is Stop or Start or OperationKind.Restore or Promote or Demote);

    /// <summary>Whether <paramref name="next"/> takes the place of the unfinished operation.</summary>
    public static bool Replaces(OperationKind unfinished, OperationKind next) =>
        unfinished == next
        || (unfinished, next) is (Stop, Start) or (Start, Stop) or (Promote, Demote)
        || (unfinished == Restart && next is not (Start or Promote or OperationKind.DatabaseRestore or Drain));

    private static bool IsRolling(OperationKind operation) =>
        operation is OperationKind.Deploy or OperationKind.Rotation or Promote or Restart or Drain;
}
