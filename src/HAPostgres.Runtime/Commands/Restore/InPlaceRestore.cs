using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands.Restore;

/// <summary>The steps that replace the data of members. <see cref="RestoreWorkflow"/> decides their order in a restore.</summary>
internal sealed class InPlaceRestore(CommandContext context)
{
    /// <summary>The exit status of restore.sh if the backup is corrupt.</summary>
    private const int CorruptBackup = 65;

    /// <summary>For the copy of a large cluster. Where nothing goes on, the script itself ends after ten minutes.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromDays(1);

    /// <summary>Each repository is asked for a minute at most.</summary>
    private static readonly TimeSpan s_pathLimit = TimeSpan.FromMinutes(10);

    /// <summary>Decides which backup leads to a target, with the program's own files: the image may have earlier ones.</summary>
    internal static string PathScript { get; } =
        SwarmJobScripts.ReadWith("recovery-path.sh", "hapostgres_repository.py", "recovery-path.py");

    internal static string RestoreScript { get; } = SwarmJobScripts.Read("isolated-postgres.sh") + DataScript("restore.sh");

    private ClusterTopology Topology => context.Topology;

    /// <summary>Names the directories that keep the previous data.</summary>
    public string NewId() => context.Clock.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);

    /// <summary>Decides, with the programs of a restore and on the host of its first member, which backup leads to a target.</summary>
    /// <param name="corrupt">The labels of backups to skip, in addition to those that are known to be bad.</param>
    /// <exception cref="DeployException">None does, or there is no room.</exception>
    public async Task<RecoveryPath> FindPathAsync(
        RestoreTarget target,
        RestoreSource source,
        string first,
        IEnumerable<string> corrupt,
        CancellationToken cancel
    )
    {
        context.Report.Step("Selecting a backup");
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
                ["HAPG_CORRUPT"] = string.Join(' ', corrupt),
            },
            s_pathLimit,
            cancel,
            source
        );
        var path = RecoveryPath.Parse(result.Output);
        foreach (SkippedBackup skipped in path.Skipped)
            context.Report.Warn(skipped.Repository, $"skipping the backup {skipped.Backup}: {skipped.Reason}");
        return path;
    }

    /// <summary>Lets all members of a standby cluster begin without data: they copy that of the cluster which they follow.</summary>
    public async Task CopyAnewAsync(CancellationToken cancel)
    {
        string id = NewId();
        await context.Report.StepAsync("stop all members", "Stopping all members", () => StopAsync(cancel));
        try
        {
            await context.Report.StepAsync(
                "keep the members' data aside",
                "Renaming the data directories",
                () => Task.WhenAll(Topology.Patroni.Members.Select(m => AsideAsync(m.Name, id, cancel)))
            );
            await context.Report.StepAsync("clear Patroni's state in etcd", "Clearing Patroni's state in etcd", () => ForgetAsync(cancel));
        }
        finally
        {
            // Also where Ctrl-C ended it: what was not put aside goes on as before.
            foreach (PatroniMember member in Topology.Patroni.Members)
                await ServiceScale.SetAsync(context, Service(member), 1, CancellationToken.None);
        }
        ReportKept(id);
    }

    public void ReportKept(string id) =>
        context.Report.Line("kept", $"the previous data is in data.before-{id} on each member; 'restore --discard' deletes it");

    public Task AsideAsync(string member, string id, CancellationToken cancel) => RunDataScriptAsync(member, "aside", id, cancel);

    /// <summary>Deletes the restored copy, and moves the first member's previous data back.</summary>
    public async Task UndoAsync(UnfinishedRestore restore, CancellationToken cancel)
    {
        await ServiceScale.EndedAsync(context, $"{Topology.Name}_{restore.Member}", cancel);
        await RunDataScriptAsync(restore.Member, "undo", restore.Id, cancel);
    }

    /// <exception cref="DeployException">The member is not deployed.</exception>
    public async Task<DeployedMember> MemberAsync(string name, CancellationToken cancel) =>
        (await MemberFence.MembersAsync(context, cancel)).FirstOrDefault(m => m.Name == name)
        ?? throw new DeployException(
            ExitCode.PreconditionMissing,
            $"The swarm has no service {Topology.Name}_{name}.",
            "Run 'deploy' first."
        );

    /// <summary>Deletes what restores put aside, on every host.</summary>
    public async Task DiscardAsync(CancellationToken cancel)
    {
        foreach (PatroniMember member in Topology.Patroni.Members)
        {
            context.Report.Step($"Deleting the previous data of {member.Name}");
            SwarmJobResult result = await RunDataScriptAsync(member.Name, "discard", "", cancel);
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

    /// <summary>Restores and recovers the first member's data, and puts it in the place of its previous data.</summary>
    /// <returns>The error if the backup is corrupt, in which case nothing has changed; otherwise null.</returns>
    public async Task<string?> RestoreAsync(UnfinishedRestore restore, RestoreSource source, CancellationToken cancel)
    {
        (string member, RestoreTarget target, RecoveryPath path) = (restore.Member, restore.Target, restore.Path);
        SwarmJobResult result = await RunAsync(
            member,
            "restore",
            RestoreScript,
            new Dictionary<string, string>
            {
                ["PGBACKREST_STANZA"] = BackupProbe.Stated(source.Cluster).Stanza,
                ["HAPG_TYPE"] = target.Type,
                ["HAPG_TARGET"] = target.Target,
                ["HAPG_ID"] = restore.Id,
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
        if (result.ExitCode == CorruptBackup)
            return BackupProbe.Shortened(result.Error);
        foreach (string line in result.Lines.Where(static l => l.StartsWith("settings|", StringComparison.Ordinal)))
            context.Report.Warn(
                member,
                "PostgreSQL did not start with the restored ALTER SYSTEM settings, so they were moved to "
                    + $"postgresql.auto.conf.restored: {line[9..]}"
            );
        string[] row = result.Lines.Select(static l => l.Split('|')).FirstOrDefault(static r => r is ["recovered", _, _]) ?? ["", "", ""];
        context.Report.Good(
            member,
            $"recovered on timeline {row[2]}; the last transaction was committed at {(row[1].Length > 0 ? row[1] : "an unknown time")}"
        );
        return null;
    }

    // Patroni holds a member back that knows less than what etcd remembers, and with synchronous mode one that was not synchronous.
    // "initialize" is the system id, which is another one where the data was lost and a new cluster stands in its place.
    public async Task ForgetAsync(CancellationToken cancel)
    {
        EtcdAdministration etcd = new(context);
        string[] names = [.. Topology.Etcd.Members.Select(static m => m.Name)];
        foreach (string key in new[] { "leader", "status", "sync", "failover", "initialize" })
            await etcd.ChangeAsync(names, $"del {Topology.Patroni.Namespace}/{Topology.Patroni.Scope}/{key}", at: null, cancel);
    }

    private Task<SwarmJobResult> RunDataScriptAsync(string member, string purpose, string id, CancellationToken cancel) =>
        RunAsync(member, purpose, DataScript($"{purpose}.sh"), new Dictionary<string, string> { ["HAPG_ID"] = id }, s_limit, cancel);

    /// <param name="source">What the script reads from, with its files, secrets and network; null where it reads from no
    /// repository.</param>
    private async Task<SwarmJobResult> RunAsync(
        string name,
        string purpose,
        string script,
        IReadOnlyDictionary<string, string> environment,
        TimeSpan limit,
        CancellationToken cancel,
        RestoreSource? source = null
    )
    {
        DeployedMember member = await MemberAsync(name, cancel);
        ContainerSpec running = member.Service.Spec!.TaskTemplate!.ContainerSpec!;
        SwarmNode node = await BackupProbe.NodeAsync(context, "patroni", member.Host, cancel);
        SwarmJobResult result = await context.Jobs.RunAsync(
            new SwarmJob
            {
                Purpose = purpose,
                // pgBackRest talks to its own version only.
                Image = (source?.Member ?? running).Image ?? Topology.Patroni.Image,
                Script = script,
                Environment = environment,
                NodeId = node.Id,
                Mounts = [.. (running.Mounts ?? []).Where(static m => m.Target is "/var/lib/postgresql" or "/dev/shm")],
                Configs = [.. source?.Member.Configs ?? []],
                Secrets = [.. (source?.Secrets ?? []).Concat(running.Secrets ?? []).DistinctBy(static s => s.File?.Name)],
                Networks = [.. source is null ? Array.Empty<string>() : [$"{source.Cluster.Name}_{source.Cluster.Networks.Internal}"]],
                Limit = limit,
            },
            cancel
        );
        return result.Succeeded || (purpose == "restore" && result.ExitCode == CorruptBackup)
            ? result
            : throw new DeployException(
                ExitCode.Failed,
                $"{member.Name}: {BackupProbe.Shortened(result.Error.Length > 0 ? result.Error : result.Output)}.",
                result.Started
                    ? "The member's data was not changed."
                    : "Run 'status' to see whether a restore is unfinished and how to continue. Use --member NAME to restore "
                        + "another member first."
            );
    }

    /// <summary>A script that puts a member's data aside or deletes it.</summary>
    internal static string DataScript(string name) => SwarmJobScripts.Read("data-directory.sh") + SwarmJobScripts.Read(name);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private string Service(PatroniMember member) => $"{Topology.Name}_{member.Name}";
}
