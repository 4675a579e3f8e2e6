using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Objects;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Describes a step of a repair, which Workflows/Repair executes. The parameters are those of a workflow's step.</summary>
internal abstract record RepairStep(string Kind, string Subject, string Title, Effect Effect)
{
    public const string Labeling = "label";
    public const string Renewal = "renew";
    public const string CaReplacement = "replace-ca";

    /// <summary>A risk that the plan states before the confirmation.</summary>
    public string? Warning { get; init; }

    /// <summary>Whether the operator must accept the risk by typing the subject.</summary>
    public bool IsTyped { get; init; }

    internal sealed record Issue(IReadOnlyList<SecretFile> Files, bool KeepsCaKey, string Title)
        : RepairStep(KeepsCaKey ? Renewal : CaReplacement, "certificates", Title, Effect.Nothing);

    internal sealed record Install() : RepairStep("restart", "services", "restart all services that use them", Effect.RestartOfLeader);

    /// <param name="Previous">The host's entry from before it joined the swarm again.</param>
    internal sealed record Label(SwarmNode Node, Dictionary<string, string> Labels, SwarmNode? Previous)
        : RepairStep(Labeling, Node.Hostname, $"label node {Node.Hostname}", Effect.Nothing);

    internal sealed record Rebuild(DeployedMember Member, SwarmNode Node)
        : RepairStep("rebuild", Member.Name, $"create the directory of {Member.Name}", Effect.RestartOfReplica);

    /// <param name="Deployed">The deployment that has the service.</param>
    internal sealed record CreateService(DesiredState Deployed, string Name)
        : RepairStep("create", Name, $"create {Name} again", Effect.Nothing);

    internal sealed record ForceQuorum(DeployedMember Member)
        : RepairStep("force-quorum", Member.Name, $"make {Member.Name} the only etcd member", Effect.Restart)
    {
        public const string Variable = "ETCD_FORCE_NEW_CLUSTER=true";
    }

    internal sealed record EndForcedQuorum(DeployedMember Member)
        : RepairStep("restart", Member.Name, $"restart {Member.Name} as an ordinary etcd member", Effect.Restart);

    internal sealed record ReduceEtcd()
        : RepairStep("reduce-etcd", "etcd", "keep one etcd member, and discard its record of the cluster", Effect.Restart)
    {
        /// <summary>No member connects to this port of etcd.</summary>
        public const int PrivatePort = 2377;

        public static bool IsListener(string variable) => variable.StartsWith("ETCD_LISTEN_CLIENT_URLS=", StringComparison.Ordinal);

        public static bool IsPrivate(ServiceSpec service) =>
            service.TaskTemplate?.ContainerSpec?.Env?.Any(static v =>
                IsListener(v) && v.EndsWith($":{PrivatePort}", StringComparison.Ordinal)
            ) == true;
    }

    /// <param name="Primary">The member that is still serving; null if the data must be compared.</param>
    internal sealed record Rejoin(string? Primary)
        : RepairStep("restart", "members", $"restart Patroni, first on {Primary ?? "the member with the newest data"}", Effect.Restart);

    internal sealed record Register(DeployedMember Member)
        : RepairStep("restart", Member.Name, $"restart Patroni on {Member.Name}", Effect.Restart);

    internal sealed record ResetAltered(ILookup<string, string> NamesByMember)
        : RepairStep("reset-altered", "members", "reset the ALTER SYSTEM settings", Effect.Reload);

    internal sealed record Configure(JsonObject Patch)
        : RepairStep("configure", "settings", "restore the deployed settings", Effect.Reload);

    internal sealed record Objects(string Leader, IReadOnlyList<ObjectStep> Changes)
        : RepairStep("objects", "internal", "restore the internal roles and objects", Effect.Nothing);

    internal sealed record Passwords(string Leader, RolePassword[] Roles, string Subject)
        : RepairStep("passwords", Subject, $"restore the password of {Subject}", Effect.Reload);

    internal sealed record CloseAccess() : RepairStep("close-access", "settings", "require the superuser's password again", Effect.Reload);
}
