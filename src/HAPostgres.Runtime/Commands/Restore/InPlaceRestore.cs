using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands.Restore;

/// <summary>
/// Takes a cluster back to a point in time. All members stop; the data of one is restored beside what is there, recovered, and put in its
/// place; the others put theirs aside and copy it. Until the recovery has succeeded, nothing has changed but that the members are stopped.
/// </summary>
internal sealed class InPlaceRestore(CommandContext context)
{
    /// <summary>For the copy of a large cluster. Where nothing goes on, the script itself ends after ten minutes.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromDays(1);

    /// <summary>Each repository is asked for a minute at most.</summary>
    private static readonly TimeSpan s_pathLimit = TimeSpan.FromMinutes(10);

    private static readonly Dictionary<string, string> s_nothing = [];

    /// <summary>Decides which backup leads to a target, with the program's own files: the image may have earlier ones.</summary>
    internal static string PathScript { get; } =
        SwarmJobScripts.ReadWith("recovery-path.sh", "hapostgres_repository.py", "recovery-path.py");

    internal static string RestoreScript { get; } = SwarmJobScripts.Read("isolated-postgres.sh") + DataScript("restore.sh");

    private readonly string _id = context.Clock.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);

    private ClusterTopology Topology => context.Topology;

    /// <summary>Decides, with the programs of a restore and on the host of its first member, which backup leads to a target.</summary>
    /// <exception cref="DeployException">None does, or there is no room.</exception>
    public async Task<RecoveryPath> FindPathAsync(RestoreTarget target, RestoreSource source, PatroniMember first, CancellationToken cancel)
    {
        SwarmJobResult result = await RunAsync(
            first,
            "recovery-path",
            PathScript,
            new Dictionary<string, string>
            {
                ["PGBACKREST_STANZA"] = BackupProbe.Stated(source.Cluster).Stanza,
                ["HAPG_TYPE"] = target.Type,
                ["HAPG_TARGET"] = target.Target,
                ["HAPG_SET"] = target.Set,
            },
            s_pathLimit,
            cancel,
            source
        );
        return RecoveryPath.Parse(result.Output);
    }

    /// <param name="source">Where backup and WAL come from.</param>
    /// <param name="path">What was decided for the target.</param>
    /// <param name="first">The member whose data is restored; it leads afterwards.</param>
    public async Task RunAsync(RestoreTarget target, RestoreSource source, RecoveryPath path, PatroniMember first, CancellationToken cancel)
    {
        string recovered;
        try
        {
            await context.Report.StepAsync("stop all members", () => StopAsync(cancel));
            recovered = await context.Report.StepAsync($"restore {first.Name}", () => RestoreAsync(target, source, path, first, cancel));
        }
        catch (Exception)
        {
            context.Report.Warn("restore", "the restore did not succeed; the members start again");
            await ServiceScale.StartAgainAsync(context);
            throw;
        }
        try
        {
            await FollowAsync(first, cancel);
        }
        catch (Exception)
        {
            context.Report.Warn(
                "left",
                $"the restore is not finished: {first.Name} has the restored data, and the other members may still have theirs. Run "
                    + "'restore' again, and no 'deploy' before it"
            );
            throw;
        }
        context.Report.Good("restored", recovered);
        // Proxies learn of a leader a little later than Patroni.
        await context.Report.StepAsync("ports", () => new PublishedPorts(context).WaitAsync("The cluster is restored", cancel));
        context.Report.Line("kept", $"the previous data is in data.before-{_id} of each member, until 'restore --discard'");
    }

    /// <summary>Lets the restored member lead, and the others copy it.</summary>
    private async Task FollowAsync(PatroniMember first, CancellationToken cancel)
    {
        await context.Report.StepAsync("clear Patroni's state in etcd", () => ForgetAsync(cancel));
        await StartAsync([first], cancel);
        await context.Report.StepAsync("leader", () => LeadsAsync(first, cancel));
        List<PatroniMember> others = [.. Topology.Patroni.Members.Where(m => m.Name != first.Name)];
        await context.Report.StepAsync(
            "keep the other members' data aside",
            () => Task.WhenAll(others.Select(m => RunAsync(m, "aside", DataScript("aside.sh"), s_nothing, s_limit, cancel)))
        );
        await StartAsync(others, cancel);
        await context.Report.StepAsync("copy the restored data", () => ClusterHealth.WaitAsync(context, cancel));
    }

    /// <summary>Lets all members of a standby cluster begin without data: they copy that of the cluster which they follow.</summary>
    public async Task CopyAnewAsync(CancellationToken cancel)
    {
        await context.Report.StepAsync("stop all members", () => StopAsync(cancel));
        try
        {
            await context.Report.StepAsync(
                "keep the members' data aside",
                () =>
                    Task.WhenAll(
                        Topology.Patroni.Members.Select(m => RunAsync(m, "aside", DataScript("aside.sh"), s_nothing, s_limit, cancel))
                    )
            );
            await context.Report.StepAsync("clear Patroni's state in etcd", () => ForgetAsync(cancel));
        }
        finally
        {
            // Also where Ctrl-C ended it: what was not put aside goes on as before.
            await StartAsync(Topology.Patroni.Members, CancellationToken.None);
        }
        context.Report.Line("kept", $"the previous data is in data.before-{_id} of each member, until 'restore --discard'");
    }

    /// <summary>Deletes what restores put aside, on every host.</summary>
    public async Task DiscardAsync(CancellationToken cancel)
    {
        foreach (PatroniMember member in Topology.Patroni.Members)
        {
            SwarmJobResult result = await RunAsync(member, "discard", DataScript("discard.sh"), s_nothing, s_limit, cancel);
            foreach (string line in result.Lines)
                context.Report.Good(member.Name, line.Replace('|', ' '));
        }
    }

    private async Task StopAsync(CancellationToken cancel)
    {
        foreach (PatroniMember member in Topology.Patroni.Members)
            await ServiceScale.SetAsync(context, Service(member), 0, cancel);
        foreach (PatroniMember member in Topology.Patroni.Members)
            await ServiceScale.EndedAsync(context, Service(member), cancel);
    }

    private async Task StartAsync(IEnumerable<PatroniMember> members, CancellationToken cancel)
    {
        foreach (PatroniMember member in members)
            await ServiceScale.SetAsync(context, Service(member), 1, cancel);
    }

    private async Task<string> RestoreAsync(
        RestoreTarget target,
        RestoreSource source,
        RecoveryPath path,
        PatroniMember member,
        CancellationToken cancel
    )
    {
        SwarmJobResult result = await RunAsync(
            member,
            "restore",
            RestoreScript,
            new Dictionary<string, string>
            {
                ["PGBACKREST_STANZA"] = BackupProbe.Stated(source.Cluster).Stanza,
                ["HAPG_TYPE"] = target.Type,
                ["HAPG_TARGET"] = target.Target,
                ["HAPG_SET"] = path.Backup,
                ["HAPG_REPOSITORY"] = Text(path.Number),
                ["HAPG_TIMELINE"] = Text(path.Timeline),
                ["HAPG_NEWEST"] = path.Newest,
                ["HAPG_LAST_TIMELINE"] = Text(path.LastTimeline),
                ["HAPG_SUPERUSER"] = Topology.Postgres.Superuser,
                // A backup has the passwords of its time. Those of applications are the users', who may have changed them by hand.
                ["HAPG_PASSWORDS"] = string.Join(' ', source.Cluster == Topology ? RolePassword.Own(Topology) : RolePassword.All(Topology)),
            },
            s_limit,
            cancel,
            source
        );
        foreach (string line in result.Lines.Where(static l => l.StartsWith("settings|", StringComparison.Ordinal)))
            context.Report.Warn(
                member.Name,
                $"does not start with what ALTER SYSTEM had set at that time, which is in postgresql.auto.conf.restored: {line[9..]}"
            );
        string[] row = result.Lines.Select(static l => l.Split('|')).FirstOrDefault(static r => r is ["recovered", _, _]) ?? ["", "", ""];
        return $"{target.Text}; the last transaction is of {(row[1].Length > 0 ? row[1] : "an unknown time")}, on timeline {row[2]}";
    }

    // Patroni holds a member back that knows less than what etcd remembers, and with synchronous mode one that was not synchronous.
    // "initialize" is the system id, which is another one where the data was lost and a new cluster stands in its place.
    private async Task ForgetAsync(CancellationToken cancel)
    {
        EtcdAdministration etcd = new(context);
        string[] names = [.. Topology.Etcd.Members.Select(static m => m.Name)];
        foreach (string key in new[] { "leader", "status", "sync", "failover", "initialize" })
            await etcd.ChangeAsync(names, $"del {Topology.Patroni.Namespace}/{Topology.Patroni.Scope}/{key}", at: null, cancel);
    }

    private async Task LeadsAsync(PatroniMember first, CancellationToken cancel)
    {
        bool leads = await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
                (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _) && view.ServingLeader?.Name == first.Name,
            cancel
        );
        if (!leads)
            throw new DeployException(
                ExitCode.TimedOut,
                $"{first.Name} does not lead {context.Options.Timeout.TotalSeconds:0} s after its data was restored.",
                $"'logs {first.Name}' shows why. The previous data is in data.before-{_id} of its directory."
            );
    }

    /// <param name="source">What the script reads from, with its files, secrets and network; null where it reads from no
    /// repository.</param>
    private async Task<SwarmJobResult> RunAsync(
        PatroniMember member,
        string purpose,
        string script,
        IReadOnlyDictionary<string, string> environment,
        TimeSpan limit,
        CancellationToken cancel,
        RestoreSource? source = null
    )
    {
        ContainerSpec running = await BackupProbe.ContainerAsync(context, member.Name, cancel);
        SwarmNode node = await BackupProbe.NodeAsync(context, "patroni", member.Host, cancel);
        SwarmJobResult result = await context.Jobs.RunAsync(
            new SwarmJob
            {
                Purpose = purpose,
                // pgBackRest talks to its own version only.
                Image = (source?.Member ?? running).Image ?? Topology.Patroni.Image,
                Script = script,
                Environment = new Dictionary<string, string>(environment) { ["HAPG_ID"] = _id },
                NodeId = node.Id,
                Mounts = [.. (running.Mounts ?? []).Where(static m => m.Target is "/var/lib/postgresql" or "/dev/shm")],
                Configs = [.. source?.Member.Configs ?? []],
                Secrets = [.. (source?.Secrets ?? []).Concat(running.Secrets ?? []).DistinctBy(static s => s.File?.Name)],
                Networks = [.. source is null ? Array.Empty<string>() : [$"{source.Cluster.Name}_{source.Cluster.Networks.Internal}"]],
                Limit = limit,
            },
            cancel
        );
        return result.Succeeded
            ? result
            : throw new DeployException(
                ExitCode.Failed,
                $"{member.Name}: {BackupProbe.Shortened(result.Error.Length > 0 ? result.Error : result.Output)}.",
                result.Started
                    ? "Nothing of that member was changed."
                    : "Run 'restore' again; another member can be the first: --member NAME. One that still restores is waited for."
            );
    }

    /// <summary>A script that puts a member's data aside or deletes it.</summary>
    internal static string DataScript(string name) => SwarmJobScripts.Read("data-directory.sh") + SwarmJobScripts.Read(name);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private string Service(PatroniMember member) => $"{Topology.Name}_{member.Name}";
}
