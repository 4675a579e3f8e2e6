using HAPostgres.Objects;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Restore;

/// <summary>What restore/access.py applies to the recovered data before any client can connect.</summary>
/// <param name="Deployed">The topology of the running services. The manifest may have changes that are not deployed.</param>
internal sealed record RestoredAccess(ClusterTopology Deployed, DeclaredChange[] Changes)
{
    /// <param name="origin">The cluster that was backed up.</param>
    public static async Task<RestoredAccess> ReadAsync(CommandContext context, CommandContext origin, CancellationToken cancel)
    {
        ClusterTopology deployed = await new StateReader(context).DeployedAsync(cancel);
        List<ClusterTopology> former = [.. Revocations.Declaring(deployed, await new Revocations(origin).ReadAsync(cancel))];
        if (origin != context)
        {
            // The roles that only the origin declares would keep the origin's passwords.
            ClusterTopology other = await new StateReader(origin).DeployedAsync(cancel);
            former.Add(other with { Postgres = other.Postgres with { Databases = default } });
        }
        return Of(deployed, former);
    }

    /// <param name="former">Topologies with the access that the backup may have.</param>
    public static RestoredAccess Of(ClusterTopology deployed, IEnumerable<ClusterTopology> former)
    {
        Dictionary<string, RoleTopology> roles = deployed.Postgres.Roles.ToDictionary(static r => r.Name);
        return new(
            deployed,
            [.. DeclaredChange.Revoking(deployed, former), .. DeclaredChange.Roles(deployed), .. DeclaredChange.Setting(deployed, IsAccess)]
        );

        // The job sets the passwords from the secrets.
        bool IsAccess(ItemKey key) =>
            key.Kind == ItemKey.Database
                ? key.What is "owner" or "open to every role"
                : roles.TryGetValue(key.Name, out RoleTopology? role) && key.What != "" && (key.What != "password" || !role.HasPassword);
    }

    /// <summary>
    /// Saves the running cluster's roles on a member's disk. The manifest does not describe roles that were created with SQL.
    /// </summary>
    public static async Task RecordAsync(CommandContext context, UnfinishedRestore restore, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        var job = await new MemberData(context).JobAsync(restore.Member, cancel) with
        {
            Networks = [$"{topology.Name}_{topology.Networks.Internal}"],
        };
        if (await new AgentClient(context).RunAsync(new Record(restore.Id), job, cancel) is { Succeeded: false } failed)
            context.Report.Warn(
                "roles",
                $"could not read the current roles ({failed.Error}). Roles that no manifest has declared get the access that they had at the target."
            );
    }

    [AgentJob("roles", "restore.access.record")]
    internal sealed record Record(string Id) : IAgentRequest<Done>;
}
