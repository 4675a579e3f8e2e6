using System.Text.Json.Nodes;
using HAPostgres.Objects;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Upgrade;

/// <summary>Runs the commands of hapg_agent/upgrade/jobs.py on the members' hosts.</summary>
internal sealed class UpgradeJobs(CommandContext context, UpgradeState state)
{
    private ClusterTopology Topology => state.Deployed;

    public Task RunAsync(string command, string? member, CancellationToken cancel) => RunAsync<Done>(command, member, cancel);

    /// <param name="member">Null for any member whose host is up, preferably the kept one.</param>
    public async Task<T> RunAsync<T>(string command, string? member, CancellationToken cancel)
    {
        member ??= (await AvailableAsync(cancel)).FirstOrDefault(state.Record.Kept);
        SwarmJob job = await new MemberData(context).JobAsync(member, cancel);
        DesiredState version = command is "stage" or "stage-trial" or "check-kept" ? state.Old : state.New;
        string inner = $"{Topology.Name}_{Topology.Networks.Internal}";
        job = job with
        {
            Image = version.Services.Single(s => s.Name == $"{Topology.Name}_{member}").TaskTemplate!.ContainerSpec!.Image!,
            IsExactImage = true,
            Networks = command == "stop" ? [inner, Topology.Networks.Application] : [inner],
            Limit = LimitOf(command),
            // If this job is removed, it resumes the poolers.
            StopGracePeriod = command == "stop" ? TimeSpan.FromSeconds(20) : job.StopGracePeriod,
        };
        using CommandContext deployed = context.With(Topology);
        var result = await new AgentClient(deployed).RunAsync(new Request<T>(command, member, CurrentSettings()), job, cancel);
        if (result.Log.Length > 0)
            context.Report.Warn(member, result.Log);
        return result.Need(
            $"The upgrade job '{command}' failed on the host of {member}",
            "Fix the cause, then run the command again. 'status' shows whether the upgrade is unfinished."
        );
    }

    /// <summary>The members whose hosts can run a job.</summary>
    public async Task<string[]> AvailableAsync(CancellationToken cancel)
    {
        var hosts = (await context.Swarm.NodesAsync(cancel))
            .Where(static n => n is { Ready: true, Availability: "active" })
            .Select(n => n.Label($"{Topology.LabelPrefix}patroni"));
        return [.. state.Members.Intersect(Topology.Patroni.Members.Where(m => hosts.Contains(m.Host)).Select(static m => m.Name))];
    }

    private TimeSpan LimitOf(string command) =>
        command switch
        {
            "stop" => TimeSpan.FromMinutes(3),
            "trial" or "analyze" or "extensions" => MemberData.Limit,
            _ => context.Options.Timeout + (3 * state.ExpectedPause),
        };

    private Settings CurrentSettings() =>
        new(
            state.Record.Id,
            state.Record.From,
            state.Record.To,
            state.Record.Leader,
            state.Replicas,
            state.Record.Kept,
            Topology.Domain,
            Topology.Postgres.Port,
            Topology.Patroni.RestPort,
            Topology.Postgres.Superuser,
            Etcd: [.. Topology.Etcd.Members.Select(m => $"https://{m.Name}.{Topology.Domain}:{Topology.Etcd.ClientPort}")],
            Prefix: $"{Topology.Patroni.Namespace}/{Topology.Patroni.Scope}",
            state.Old.Dynamic,
            state.New.Dynamic,
            Poolers: Topology.PgBouncer.Hosts.Count > 0,
            Topology.PoolsSessions,
            context
                .Topology.Postgres.Databases.Where(static d => d.ExtensionOptions.Count > 0)
                .ToDictionary(
                    static d => d.Name,
                    static d => d.ExtensionOptions.Where(static e => e.Version is not null).Select(static e => e.Name)
                ),
            ObjectScript.ExtensionCheck,
            state.Record.Collations,
            state.Record.TrialSeconds,
            context.Options.Timeout.TotalSeconds
        );

    [AgentJob("upgrade", "upgrade.jobs.run")]
    internal sealed record Request<T>(string Command, string Name, Settings Settings) : IAgentRequest<T>
    {
        bool IAgentRequest<T>.Reads => Command is "state" or "space";
    }

    internal sealed record Settings(
        string Id,
        int OldVersion,
        int NewVersion,
        string Leader,
        string[] Replicas,
        string Kept,
        string Domain,
        int Port,
        int RestPort,
        string Superuser,
        string[] Etcd,
        string Prefix,
        JsonObject OldConfiguration,
        JsonObject NewConfiguration,
        bool Poolers,
        bool PoolsSessions,
        Dictionary<string, IEnumerable<string>> PinnedExtensions,
        string ExtensionCheck,
        string Collations,
        double TrialSeconds,
        double Timeout
    );
}
