using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>The prerequisites of a rotation.</summary>
internal static class RotationChecks
{
    private const string UseDeployed =
        "Build the currently deployed manifest and rerun this command. Then build and 'deploy' the new manifest.";

    public static void CheckResumable(ClusterTopology topology, SecretChange resumed, bool rotatesCa)
    {
        if (resumed.Names.Keys.Except(topology.Secrets.Select(static s => s.Key)).FirstOrDefault() is { } key)
            throw DeployException.Failed($"The rotation of {key} is incomplete, but it is not in the manifest.", UseDeployed);
        if (!rotatesCa && resumed.Names.ContainsKey(ClusterCertificate.Authority))
            throw DeployException.PreconditionMissing(
                $"A CA rotation of {topology.Name} is incomplete. Nothing was changed.",
                "Run 'certs rotate-ca' first. It resumes the rotation and lists the clients that need the new CA certificate."
            );
    }

    /// <param name="repairs">Whether the cluster may be unhealthy until the rotation ends: it is resumed, or this is a standby.</param>
    public static void CheckCluster(CommandContext context, DesiredState desired, ClusterState before, bool repairs)
    {
        bool readable = repairs && before.Members.IsSeen(out _, out _) && before.Dynamic.IsSeen(out _, out _);
        if (!readable && before.UnseenForOrder is { Count: > 0 } unseen)
            throw DeployException.Failed(
                $"Part of the cluster state could not be read: {string.Join("; ", unseen)}. Nothing was changed.",
                "Run 'status' and 'doctor' to find the cause."
            );
        Plan plan = Planner.Make(context.Topology, desired, before);
        if (!repairs && plan.Blockers.Contains(Planner.UnfinishedRotation))
            throw DeployException.PreconditionMissing(
                $"A password rotation of {context.Topology.Name} was started on another machine and is incomplete. The new passwords "
                    + $"are in that machine's {context.Secrets.EnvPath}. Nothing was changed.",
                "Run 'secrets rotate' on that machine to finish it, or copy the secrets directory from there first."
            );
        // 'deploy' cannot go first, so the rotation also applies what the last deployed manifest needs, such as a replaced etcd member.
        if (
            repairs
            && before.LastRecord?.State.ConfigNames.SetEquals(desired.ConfigNames) == true
            && plan.Blockers.All(static b => b == Planner.UnfinishedRotation)
        )
            return;
        // Configs that no service mounts change nothing.
        List<Change> others = [.. plan.Changes.Where(c => c.Subject != Subject.Config && !(repairs && IsOfRotation(c)))];
        if (others.Count > 0)
            throw DeployException.Failed(
                $"Secrets cannot be rotated while the cluster differs from the manifest ({others[0].Name}"
                    + $"{(others.Count > 1 ? $" and {Plural.Of(others.Count - 1, "more change")}" : "")}). Nothing was changed.",
                repairs ? UseDeployed : "Run 'deploy' first. 'plan' shows the pending changes."
            );
    }

    private static bool IsOfRotation(Change change) =>
        change.IsSecretMount || change.IsEnvironmentVariable(RotationRound.LookupVariable) || change.IsPgHba;
}
