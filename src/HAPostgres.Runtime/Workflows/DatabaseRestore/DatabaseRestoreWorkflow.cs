using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Restore;

namespace HAPostgres.Runtime.Workflows.DatabaseRestore;

/// <summary>Recovers one database in a private server, loads it into the running cluster, and then gives it its name.</summary>
/// <param name="confirm">The name of the database that is replaced; null to prompt for it.</param>
internal sealed class DatabaseRestoreWorkflow(CommandContext context, DatabaseRestoreRequest request, string? confirm)
    : IWorkflow<DatabaseRestoreState>
{
    private readonly DatabaseJobs _jobs = new(context);
    private readonly DatabaseRestoreChecks _checks = new(context, request);
    private readonly List<string> _corrupt = [];
    private DatabaseRestoreState? _next;
    private bool _isResumed;

    /// <summary>Whether the differences were known before the first confirmation.</summary>
    private bool _wasLoaded;

    /// <summary>Whether the failure leaves nothing that is worth resuming.</summary>
    private bool _abandons;

    public OperationKind Kind => OperationKind.DatabaseRestore;

    public bool RetriesRequests => true;

    public async Task<DatabaseRestoreState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        _isResumed = unfinished is not null;
        DatabaseRestoreState state = await _checks.ObserveAsync(unfinished, cancel);
        _wasLoaded = state.Copy is not null;
        if (state is { Replaced: not null, IsPublished: false } && !context.Options.DryRun)
            Print(state);
        return state;
    }

    public IEnumerable<Step> Plan(DatabaseRestoreState state)
    {
        if (state is { Copy: null, Source: { } source })
        {
            string title = $"recover a private copy of {state.Database} on {source.Member}";
            yield return new("recover-database", state.Database, title, Effect.Nothing, cancel => RecoverAsync(state, source, cancel))
            {
                Reason = $"from {source.Path.Describe()}",
            };
            yield return new("load-database", state.Database, "load and check the copy", Effect.Nothing, cancel =>
                LoadAsync(state, cancel)
            );
        }
        if (!state.IsPublished)
            yield return state.Replaced is null
                ? new("open-database", state.Name, $"open the copy as {state.Name}", Effect.Nothing, cancel => PublishAsync(state, cancel))
                : new("replace-database", state.Name, $"replace {state.Name} with the copy", Effect.DataAtRisk, cancel =>
                    PublishAsync(state, cancel)
                );
        if (state.Source is not null)
            yield return AbandonDatabaseRestore.DeletePrivateCopy(context, state.Source.Member);
    }

    public IEnumerable<Confirmation> Confirmations(DatabaseRestoreState state)
    {
        if (state.IsPublished)
            return [];
        if (state.Replaced is not { } replaced)
            return confirm == state.Database ? [] : [new($"Restore {state.Database} as {state.Name}?")];
        string warning =
            $"The clients of {state.Database} will be disconnected, and the database will be replaced with "
            + (state.Source is null ? $"{state.Request.As}. " : $"its data as of {state.Target.Text}. ")
            + $"The current data will remain only in {state.PreviousName}."
            + (replaced.Attached is [] ? "" : $" These will not move to the restored database: {string.Join(", ", replaced.Attached)}.");
        return [new(warning, state.Database, confirm)];
    }

    public Checkpoint Checkpoint(DatabaseRestoreState state) => state.Checkpoint();

    public Task<DatabaseRestoreState> RefreshAsync(DatabaseRestoreState state, Step? finished, CancellationToken cancel) =>
        Task.FromResult(_next ?? state);

    public async Task<bool> UndoAsync(DatabaseRestoreState state)
    {
        if (_abandons)
            await AbandonDatabaseRestore.RunSilentlyAsync(context, state);
        return _abandons;
    }

    private async Task RecoverAsync(DatabaseRestoreState state, BackupSource source, CancellationToken cancel)
    {
        BackupContents contents = source.Contents;
        var route = Recovery.Route.Of(source.Path, state.Target);
        DatabaseJobs.Recover recover = new(state.Id, state.Database, route, contents.Included, contents.Omitted, DatabaseJobs.Reserve);
        var result = await _jobs.OnMemberAsync(source.Member, recover, cancel);
        _abandons = result.Code is not (AgentProtocol.Unfinished or AgentProtocol.NoResponse);
        if (result.Code == "corrupt" && state.Target.Set.Length == 0)
        {
            context.Report.Warn(source.Path.Repository, $"the backup {source.Path.Backup} is corrupt: {result.Error}. Trying another one");
            _corrupt.Add(source.Path.Backup);
            BackupSource other = await _checks.SelectAsync(state, source.Member, _corrupt, cancel);
            _next = state with { Source = other with { Path = other.Path.InsteadOf(source.Path) } };
            throw new ReplanException();
        }
        (string? time, long size, string[] warnings) = result.Need(
            $"No database was changed, because {state.Database} could not be recovered to {state.Target.Text}",
            result.Code switch
            {
                "target" => "Check the name of the database and the target. 'backups' lists the backups and restore points.",
                "space" => DiskSpace.Remedy,
                _ => "Run 'backups' to check the repositories, and then repeat the command.",
            }
        );
        _next = state with
        {
            Differences = [.. warnings.Select(w => new Difference($"database {state.Database}", $"may differ: {w}", null, null, true))],
        };
        context.Report.Good(
            state.Database,
            $"recovered {DiskSpace.Text(size)}; the last transaction was committed at {time ?? "an unknown time"}"
        );
        // The database may have grown since the backup.
        _checks.Space.Require(size, source.Member, _isResumed ? 0 : contents.PrivateSize + size - (contents.Size ?? 0));
        _abandons = false;
    }

    private async Task LoadAsync(DatabaseRestoreState state, CancellationToken cancel)
    {
        const string Staging = DatabaseJobs.Staging;
        ClusterTopology deployed = await new StateReader(context).DeployedAsync(cancel);
        var revocations = DeclaredChange.Revoking(
            deployed,
            Revocations.Declaring(deployed, await new Revocations(context).ReadAsync(cancel))
        );
        DatabaseJobs.Load load = new(DatabaseJobs.Reserve, state.Database, [.. revocations.Where(r => r.Database == state.Database)]);
        var result = await _jobs.OnMemberAsync(state.Source!.Member, load, cancel);
        DatabaseJobs.Loaded copy = result.Need(
            $"The copy of {state.Database} could not be loaded",
            result.Code switch
            {
                "missing" => $"Create them with 'deploy' or 'psql', and then run '{state.Command}'.",
                "login" => $"Put \"hostssl {Staging} {Staging} samenet scram-sha-256\" first in postgres.hba, deploy, and then "
                    + $"run '{state.Command}'.",
                "database-exists" => $"Rename it with ALTER DATABASE, and then run '{state.Command}'.",
                "role-exists" => $"Rename it with ALTER ROLE, and then run '{state.Command}'.",
                "space" => $"Free some space, and then run '{state.Command}'.",
                _ => $"Run '{state.Command}' to try again. If the error remains, use 'restore --to' with a second cluster.",
            }
        );
        foreach ((string member, string error) in copy.Unwatched)
            context.Report.Warn(member, $"its free space was unknown during at least a part of the load: {error}");
        string outcome = copy.Differences is [] ? "matches the recovered database" : "is loaded";
        context.Report.Good(state.Database, $"the copy {outcome} (tables: {copy.Tables}, rows: {copy.Rows})");
        _next = state with { Copy = copy.Oid, Differences = [.. copy.Differences, .. state.Differences] };
    }

    /// <summary>A <c>--confirm</c> from before the load covers only warnings.</summary>
    private void ConfirmDifferences(DatabaseRestoreState state)
    {
        Print(state);
        if (confirm is null)
            context.Report.ConfirmTyped($"{state.Database} will be replaced with a copy that has these differences.", state.Database, null);
        else if (state.Differences.Any(static d => !d.IsWarning))
        {
            DeployException stop = new(
                ExitCode.NotConfirmed,
                $"{state.Database} was not replaced, because the copy differs from the original.",
                $"To accept the differences, run '{state.Command} --confirm {DatabaseRestoreState.Argument(state.Database)}'. "
                    + $"Otherwise, run '{state.Command} --abandon'."
            );
            context.Report.Json(
                new
                {
                    Error = new
                    {
                        stop.Message,
                        stop.Remedy,
                        ExitCode = (int)stop.ExitCode,
                    },
                    state.Differences,
                }
            );
            throw stop;
        }
    }

    private async Task PublishAsync(DatabaseRestoreState state, CancellationToken cancel)
    {
        if (!_wasLoaded && state is { Replaced: not null, Differences: not [] })
            ConfirmDifferences(state);
        long copy = state.Copy!.Value;
        KeptDatabase kept = state.Replaced is { } replaced
            ? new(replaced.Oid, state.PreviousName, state.Database, null)
            : new(copy, state.Name, state.Database, state.Target) { Differences = state.Differences };
        // The record comes first. It has no effect until the database has that name.
        await kept.RecordAsync(context, _checks.Live, cancel);
        var result = await _jobs.OnLeaderAsync(new DatabaseJobs.Publish(copy, state.Name, state.Replaced?.Oid, state.PreviousName), cancel);
        _abandons = result.Code == "lost";
        var warnings = result.Need(
            $"The copy could not be renamed to {state.Name}",
            _abandons ? "Start the restore again." : $"Run '{state.Command}' to try again."
        );
        _jobs.Warn(warnings);
        if (state.Replaced is not null)
            context.Report.Line("kept", $"the previous database is {state.PreviousName}; '{state.Command} --discard' deletes it");
        _next = state with { IsPublished = true };
    }

    private void Print(DatabaseRestoreState state) => Array.ForEach(state.Differences, d => d.Print(context.Report));
}
