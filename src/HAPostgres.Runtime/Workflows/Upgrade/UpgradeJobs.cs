using System.Text.Json;
using HAPostgres.Objects;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Upgrade;

/// <summary>Runs the commands of the image's upgrade program (templates/images/patroni/upgrade) on the members' hosts.</summary>
internal sealed class UpgradeJobs(CommandContext context, UpgradeState state)
{
    private static readonly JsonSerializerOptions s_json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private ClusterTopology Topology => state.Deployed;

    public Task RunAsync(string command, string? member, CancellationToken cancel) => RunAsync<JsonElement>(command, member, cancel);

    /// <param name="member">Null for any member whose host is up, preferably the kept one.</param>
    public async Task<T> RunAsync<T>(string command, string? member, CancellationToken cancel)
    {
        member ??= (await AvailableAsync(cancel)).FirstOrDefault(state.Record.Kept);
        SwarmJob job = await new MemberData(context).JobAsync(member, "upgrade", SwarmJobScripts.Read("upgrade.sh"), cancel);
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
            Environment = new Dictionary<string, string>
            {
                ["HAPG_COMMAND"] = command,
                ["HAPG_MEMBER"] = member,
                ["HAPG_UPGRADE"] = JsonSerializer.Serialize(Settings(), s_json),
            },
        };
        SwarmJobResult result = await context.Jobs.RunAsync(job, cancel);
        if (!result.Succeeded)
            throw DeployException.Failed(
                $"The upgrade job '{command}' failed on the host of {member}: {BackupProbe.Shortened(result.Error).TrimEnd('.')}.",
                "Fix the cause, then run the command again. 'status' shows whether the upgrade is unfinished."
            );
        if (result.Error.Length > 0)
            context.Report.Warn(member, result.Error);
        return JsonSerializer.Deserialize<T>(result.Output, s_json)!;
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

    /// <summary>The fields of settings.py.</summary>
    private object Settings() =>
        new
        {
            state.Record.Id,
            OldVersion = state.Record.From,
            NewVersion = state.Record.To,
            state.Record.Leader,
            state.Replicas,
            state.Record.Kept,
            Topology.Domain,
            Topology.Postgres.Port,
            Topology.Patroni.RestPort,
            Topology.Postgres.Superuser,
            Etcd = Topology.Etcd.Members.Select(m => $"https://{m.Name}.{Topology.Domain}:{Topology.Etcd.ClientPort}"),
            Prefix = $"{Topology.Patroni.Namespace}/{Topology.Patroni.Scope}",
            OldConfiguration = state.Old.Dynamic,
            NewConfiguration = state.New.Dynamic,
            Poolers = Topology.PgBouncer.Hosts.Count > 0 ? $"tasks.{Topology.Name}_{ServiceNames.PgBouncer}" : "",
            PoolerConsole = $"host={ServiceNames.PgBouncer}.{Topology.Domain} port={ContainerPorts.Pool} dbname=pgbouncer "
                + $"user={Topology.PgBouncer.AuthUser} sslmode=verify-full",
            Topology.PoolsSessions,
            PinnedExtensions = context
                .Topology.Postgres.Databases.Where(static d => d.ExtensionOptions.Count > 0)
                .ToDictionary(
                    static d => d.Name,
                    static d => d.ExtensionOptions.Where(static e => e.Version is not null).Select(static e => e.Name)
                ),
            ObjectScript.ExtensionCheck,
            state.Record.Collations,
            state.Record.TrialSeconds,
            Timeout = context.Options.Timeout.TotalSeconds,
        };
}
