using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows;

namespace HAPostgres.Runtime.Cli;

/// <summary>Patroni's maintenance mode, in which it starts, stops and promotes no PostgreSQL.</summary>
internal static class MaintenanceMode
{
    /// <summary>
    /// From the start of a first deployment's containers to Patroni's first answer: 15 to 25 s were seen on three hosts, more under load.
    /// </summary>
    private static readonly ScaledLimit s_starting = ScaledLimit.Docker(TimeSpan.FromSeconds(90));

    /// <summary>
    /// Whether the cluster is in it. A swarm without members of Patroni has no maintenance mode. Members that are starting are waited for:
    /// whoever finishes a deployment that was cut short comes while they do.
    /// </summary>
    /// <param name="services">Of the cluster's stack.</param>
    /// <exception cref="DeployException">A proxy refuses the password, or the files of setup are missing here.</exception>
    public static async Task<Observation<bool>> LookAsync(
        CommandContext context,
        GuardRequest request,
        IReadOnlyList<SwarmService> services,
        CancellationToken cancel
    )
    {
        var all = MemberServices.Of(context.Topology, services);
        List<DeployedMember> members = [.. all.Where(static m => m.Kind == MemberKind.Patroni && !StoppedService.Is(m.Service))];
        if (members.Count == 0)
            return Observation.Seen(false);
        Observation<ClusterView> look = await context.Observer.LookAsync(cancel);
        bool deploys = request.Guard.Maintenance == InMaintenance.RefusedWhenSeen;
        if (look.Known is null && (deploys || await request.Guard.RepairsAsync(context, cancel)))
        {
            // Without etcd, a member reports the mode that it read last.
            var lives = (await MemberProbe.AskAsync(context, cancel)).Known?.Members.Values.Select(static m => m.Known).ToList() ?? [null];
            if (!lives.Contains(null) || lives.Exists(static l => l is { Leads: true }))
                return Observation.Seen(lives.Exists(static l => l is { Paused: true }));
            // No member responds if the certificates have expired, but each has saved the mode in its directory.
            ClusterState state = request.MaintenanceUnseen ? new() : await new Examination(context, StateParts.Hosts).RunAsync(cancel);
            if (state.KnownHosts.Any(static h => h.Directories.Any(static d => d.Paused is not null)))
                return Observation.Seen(state.IsPaused);
        }
        if (look is Observation<ClusterView>.NotSeen && await AnyStartsAsync(context, members, cancel))
        {
            context.Report.Line("maintenance", "members are starting; waiting for a member to report the cluster state");
            await Wait.UntilAsync(
                context.Clock,
                context.Scale.Of(s_starting),
                async () =>
                {
                    // Asked first: members that have started since then may answer the look.
                    bool starting = await AnyStartsAsync(context, members, cancel);
                    look = await context.Observer.LookAsync(cancel);
                    return look is Observation<ClusterView>.Seen || !starting;
                },
                cancel
            );
        }
        return look.Select(static view => view.Paused);
    }

    private static async Task<bool> AnyStartsAsync(CommandContext context, IReadOnlyList<DeployedMember> members, CancellationToken cancel)
    {
        foreach (DeployedMember member in members)
        {
            if ((await context.Swarm.TasksAsync(member.Service.ID!, cancel)).Any(MemberTasks.IsStarting))
                return true;
        }
        return false;
    }
}
