using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Membership;

/// <summary>Whether the data of members that leave is deleted: only with a flag, and with each member's name typed.</summary>
/// <param name="Wanted">The flag.</param>
/// <param name="Typed">Names that were given on the command line.</param>
public sealed record DataDeletion(bool Wanted, IReadOnlyList<string> Typed)
{
    internal async Task RunAsync(CommandContext context, DeployedMember member, SwarmNode? node, CancellationToken cancel)
    {
        if (!Wanted)
            return;
        if (node is not { Ready: true })
            throw DeployException.PreconditionMissing(
                $"Cannot delete the data of {member.Name}: "
                    + $"{(node is null ? $"no node is labeled as {member.Host}" : $"node {node.Hostname} is down")}.",
                "Run 'deploy' without --delete-data to remove the member and keep its data."
            );
        bool volume = member.Kind == MemberKind.Etcd;
        string problem = await DataRemover.RunAsync(
            context,
            member.Host,
            node,
            volume ? [member.Data] : [],
            volume ? [] : [new MemberDirectory(member.Name, member.Data)],
            cancel
        );
        if (problem.Length > 0)
            throw DeployException.Failed(
                $"The data of {member.Name} could not be deleted: {problem}.",
                "Fix the cause, then run the command again to resume. To remove the member and keep its data, omit --delete-data."
            );
    }
}
