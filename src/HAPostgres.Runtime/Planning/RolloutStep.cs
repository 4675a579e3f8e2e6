using System.Text.Json.Nodes;
using HAPostgres.Runtime.Etcd;

namespace HAPostgres.Runtime.Planning;

internal enum RolloutStepKind
{
    /// <summary>A service is made.</summary>
    Create,

    /// <summary>A service gets its new specification, with new tasks where Swarm replaces them for it.</summary>
    Update,

    /// <summary>A step of <see cref="Etcd.EtcdSteps"/>.</summary>
    Etcd,

    /// <summary>Members get another dynamic configuration.</summary>
    Configure,

    /// <summary>What ALTER SYSTEM set on a member goes.</summary>
    ResetAltered,

    /// <summary>PostgreSQL restarts in its container, for settings that it reads at its start.</summary>
    RestartPostgres,

    /// <summary>The leader's role goes to a replica.</summary>
    HandOver,

    /// <summary>A member that left the manifest leaves the cluster, and its service goes.</summary>
    Leave,

    /// <summary>A service that holds no data and is not in the manifest goes.</summary>
    Remove,

    /// <summary>Roles, databases and what is in them.</summary>
    Objects,
}

/// <summary>What a step needs to know, or to have.</summary>
internal enum RolloutPhase
{
    Services,

    /// <summary>Who leads, and how the members are.</summary>
    Members,

    /// <summary>A cluster that serves.</summary>
    Serving,
}

/// <summary>One step of a deployment, as <c>plan</c> shows it and <c>deploy</c> takes it.</summary>
/// <param name="Subject">The service or member, as it is called inside the stack.</param>
/// <param name="Reason">What is different, or why it has to be; empty where the step says it all.</param>
internal sealed record RolloutStep(RolloutStepKind Kind, string Subject, string Reason, Effect Effect)
{
    /// <summary>Of <see cref="RolloutStepKind.Etcd"/>.</summary>
    public EtcdStep? OfEtcd { get; init; }

    /// <summary>Of <see cref="RolloutStepKind.Configure"/>: what the members shall have.</summary>
    public JsonObject? Dynamic { get; init; }

    /// <summary>The effect of restarts that Patroni may request after this step and that cannot be predicted.</summary>
    public Effect MayRequire { get; init; }

    public RolloutPhase Phase { get; init; }

    /// <summary>The step without its reason.</summary>
    public string Title =>
        Kind switch
        {
            RolloutStepKind.Create => $"create {Subject}",
            RolloutStepKind.Update => Effect switch
            {
                Effect.Nothing => $"update {Subject} without a restart",
                Effect.RestartOfLeader => $"restart the leader {Subject}",
                _ => $"restart {Subject}",
            },
            RolloutStepKind.Etcd => $"{Subject}: {OfEtcd!.Describe()}",
            RolloutStepKind.Configure => "apply settings",
            RolloutStepKind.ResetAltered => $"reset ALTER SYSTEM settings on {Subject}",
            RolloutStepKind.RestartPostgres => $"restart PostgreSQL on {(Effect == Effect.RestartOfLeader ? "the leader " : "")}{Subject}",
            RolloutStepKind.HandOver => $"switch over from {Subject}",
            RolloutStepKind.Leave => $"remove member {Subject}",
            RolloutStepKind.Remove => $"remove {Subject}",
            _ => $"update {Subject}",
        };

    /// <summary>The name in traces. Queries match it, so it does not change with the display text.</summary>
    public string SpanName => $"{Subject} {Action}";

    private string Action =>
        Kind switch
        {
            RolloutStepKind.Create => "is created",
            RolloutStepKind.Update => Effect switch
            {
                Effect.Nothing => "gets its new specification and runs on",
                Effect.RestartOfLeader => "restarts while it leads",
                _ => "restarts",
            },
            RolloutStepKind.Etcd => OfEtcd!.SpanName,
            RolloutStepKind.Configure => "change while the members run",
            RolloutStepKind.ResetAltered => "loses what ALTER SYSTEM set",
            RolloutStepKind.RestartPostgres => Effect == Effect.RestartOfLeader
                ? "restarts PostgreSQL while it leads"
                : "restarts PostgreSQL",
            RolloutStepKind.HandOver => "hands the leader's role over",
            RolloutStepKind.Leave => "leaves the cluster",
            RolloutStepKind.Remove => "is removed",
            _ => "are brought in line with the manifest",
        };
}
