using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.DatabaseRestore;

/// <summary>Validates a request against the cluster and its backups. Changes nothing.</summary>
internal sealed class DatabaseRestoreChecks(CommandContext context, DatabaseRestoreRequest request)
{
    private const string Unchanged = "Nothing was changed.";

    private readonly DatabaseJobs _jobs = new(context);

    public DiskSpace Space { get; } = new(context);

    public LiveDatabase[] Live { get; private set; } = [];

    public async Task<DatabaseRestoreState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        BackupProbe.Stated(context.Topology);
        DatabaseRestoreState? state = DatabaseRestoreState.Of(unfinished);
        if (state is not null && !Resumes(state))
            throw DeployException.Failed($"This restore cannot start: {unfinished}. {Unchanged}", unfinished!.Remedy);
        if (state is { IsPublished: true })
            return state;
        if ((await MemberFence.MembersAsync(context, cancel)).Count == 0)
            throw DeployException.PreconditionMissing($"{context.Topology.Name} is not deployed.", "Run 'deploy' first.");
        ClusterView view = (await context.Observer.LookAsync(cancel)).Need("The cluster state", "Run 'doctor' to find the cause.");
        if (view.IsStandby)
            throw DeployException.PreconditionMissing(
                $"{context.Topology.Name} is a standby cluster, which accepts no writes. {Unchanged}",
                "Restore the database in the primary cluster."
            );
        Live = await _jobs.ListAsync(cancel);
        state = await CheckNameAsync(state ?? await StartAsync(cancel), cancel);
        if (state.Copy is not null)
            return state;

        string member = state.Source?.Member ?? Member(view);
        await Space.ReadAsync(view, cancel);
        state = state with { Source = state.Source ?? await SelectAsync(state, member, [], cancel) };
        (long? size, long privateSize) = (state.Source.Contents.Size, state.Source.Contents.PrivateSize);
        context.Report.Line("backup", state.Source.Path.Describe());
        if (size is null)
            context.Report.Warn(
                "size",
                $"{state.Database} is neither in that backup nor in the cluster. Unless it was created after the backup, step 1 will fail"
            );
        else
            context.Report.Line("size", $"{state.Database} has about {DiskSpace.Text(size.Value)}");
        context.Report.Line(
            "space",
            $"{DiskSpace.Text(DiskSpace.ForCopy(size ?? 0))} on each member, and {DiskSpace.Text(privateSize)} more on {member} "
                + "for the private copy"
        );
        // An earlier attempt may already occupy this space.
        if (unfinished is null)
            Space.Require(size ?? 0, member, privateSize);
        return state;
    }

    public async Task<BackupSource> SelectAsync(DatabaseRestoreState state, string member, List<string> corrupt, CancellationToken cancel)
    {
        context.Report.Step("Selecting a backup");
        DatabaseJobs.SelectBackup select = new(state.Database, state.Target.Type, state.Target.Target, state.Target.Set, corrupt);
        var result = (await _jobs.OnMemberAsync(member, select, cancel)).Need("No backup could be selected", "Run 'backups' for details.");
        return new(member, result.Selection.Accept(context.Report), result.Contents!);
    }

    private bool Resumes(DatabaseRestoreState state) =>
        request.Database == state.Database
        && (request.Target ?? state.Target) == state.Target
        && (request.Member is null || request.Member == (state.Source?.Member ?? request.Member))
        && (request is { As: null, Replace: false } || (request.As, request.Replace) == (state.Request.As, state.Request.Replace));

    private async Task<DatabaseRestoreState> StartAsync(CancellationToken cancel)
    {
        if (request is { As: null, Replace: false })
            throw DeployException.BadUsage(
                $"No restore of {request.Database} is unfinished, so --database requires --as or --replace.",
                "Add --as NAME to create a copy, or --replace to replace the database."
            );
        DatabaseRestoreState state = new(new MemberData(context).NewId(), request, request.Target ?? RestoreTarget.Latest, null);
        // Without a target, a mistyped name of a copy must not start a restore of the latest data.
        if (!request.Replace || request.As is null || (request.Target is not null && Live.All(d => d.Name != request.As)))
            return state;
        KeptDatabase[] copies =
        [
            .. (await KeptDatabase.Records(context).ReadAsync(cancel)).Where(k => k.Of == request.Database && k.IsAmong(Live)),
        ];
        string names = string.Join(", ", copies.Select(static k => k.Name));
        KeptDatabase copy = copies.FirstOrDefault(k => k.Name == request.As && (request.Target ?? k.Target) == k.Target)
            ?? throw DeployException.BadUsage(
                $"{request.As} is not a copy of {request.Database}{(request.Target is null ? "" : $" as of {request.Target.Text}")} that "
                    + $"'restore' created. {Unchanged}",
                "To restore from the backups, omit --as."
                    + (copies is [] ? "" : $" To swap in a copy, omit the target and name one of these: {names}.")
            );
        return state with
        {
            Copy = copy.Oid,
            Differences = copy.Differences,
            Target = copy.Target ?? RestoreTarget.Latest with { Text = $"the contents of {copy.Name}" },
        };
    }

    private async Task<DatabaseRestoreState> CheckNameAsync(DatabaseRestoreState state, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        string[] reserved =
        [
            "postgres",
            "template0",
            "template1",
            "pgbouncer",
            DatabaseJobs.Staging,
            topology.Postgres.MonitorUser,
            .. topology
                .Postgres.Databases.Where(_ => topology.PgBouncer.ReadPools)
                .Select(static d => d.Name + PgBouncerTopology.ReadSuffix),
        ];
        if (reserved.Contains(state.Name))
            throw DeployException.BadUsage($"The cluster itself uses the name {state.Name}. {Unchanged}", "Use --as with another name.");
        if (state.Request.Replace && await UnfinishedOperation.FindAsync(context, OperationKind.Import, cancel) is { } import)
            throw import.Rejection("restore --replace");
        LiveDatabase? present = Live.FirstOrDefault(d => d.Name == state.Name);
        if (present is not null && present.Oid == state.Copy)
            return state;
        if (present is not null && !state.Request.Replace)
            throw DeployException.PreconditionMissing(
                $"The database {state.Name} already exists. {Unchanged}",
                state.Source is null
                    ? $"Choose another name for --as, or use --replace to replace {state.Database}."
                    : $"Rename that database, or run '{state.Command} --abandon'."
            );
        // A failover or a restore of the cluster can lose the loaded copy.
        bool isLost = state.Source is not null && Live.All(d => d.Oid != state.Copy);
        return state with { Replaced = present, Copy = isLost ? null : state.Copy, Differences = isLost ? [] : state.Differences };
    }

    /// <summary>Prefers the member on which the extra load delays commits least.</summary>
    private string Member(ClusterView view)
    {
        string[] names = [.. context.Topology.Patroni.Members.Select(static m => m.Name)];
        if (request.Member is { } name)
            return names.Contains(name)
                ? name
                : throw DeployException.BadUsage($"{name} is not a member.", $"Members: {string.Join(", ", names)}.");
        var replicas = view.Replicas.Where(m => Gate.Serving(m.Name).IsOpen(context.Topology, view)).OrderBy(static m => m.IsSynchronous);
        return (replicas.FirstOrDefault() ?? view.Leader)?.Name ?? names[0];
    }
}
