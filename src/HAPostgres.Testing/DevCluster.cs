using HAPostgres.Runtime;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Commands.Checking;
using HAPostgres.Runtime.Dev;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.Leaders;
using Npgsql;

namespace HAPostgres.Testing;

/// <summary>The development cluster of a manifest, which <c>hapg dev up</c> also uses.</summary>
/// <remarks>
/// Any number of threads and processes can call the methods, which run one at a time. A failure is a <see cref="DeployException"/>.
/// </remarks>
public sealed class DevCluster : IDisposable
{
    private readonly DevSession _session;
    private readonly DevUp _up;
    private readonly CommandContext _context;
    private readonly DevConnections _connections;
    private readonly DatabaseCopies _copies;

    private DevCluster(DevSession session, DevUp up, ClusterTopology topology)
    {
        (_session, _up) = (session, up);
        _context = session.Context(topology) with { Options = session.Options with { Yes = true } };
        _connections = new(session, topology);
        _copies = new(_context, _connections);
    }

    /// <summary>Starts the cluster or reuses it, applies changes of the manifest, and waits until the cluster is healthy.</summary>
    /// <param name="manifest">
    /// The manifest's path. A relative path is tried from the test assembly's directory and then from each of its parents.
    /// </param>
    public static Task<DevCluster> StartAsync(
        string manifest,
        DevClusterOptions? options = null,
        CancellationToken cancellationToken = default
    ) => ExplainAsync(() => UpAsync(manifest, options ?? new(), cancellationToken), cancellationToken);

    /// <summary>Creates a database with the extensions, schemas, grants, settings and SQL files of one in the manifest.</summary>
    /// <param name="database">The name in the manifest. Data that was written to that database is not copied.</param>
    public async Task<TestDatabase> CreateDatabaseAsync(string database, CancellationToken cancellationToken = default)
    {
        ClusterTopology topology = _context.Topology;
        DatabaseTopology declared = topology.Postgres.Databases.FirstOrDefault(d => d.Name == database)
            ?? throw new ArgumentException(
                $"The manifest has no database '{database}'. "
                    + $"Use one of: {string.Join(", ", topology.Postgres.Databases.Select(static d => d.Name))}.",
                nameof(database)
            );
        string name = await InTurnAsync(cancel => _copies.CreateAsync(declared, cancel), cancellationToken);
        return new(name, declared, _connections, topology, () => InTurnAsync(cancel => _copies.DropAsync(name, cancel), default));
    }

    /// <summary>Kills the leader's container, and waits until a leader has been promoted and both replicas stream from it.</summary>
    public Task<LeaderChange> KillLeaderAsync(CancellationToken cancellationToken = default) =>
        ChangeLeaderAsync(DrillCommand.Definition, cancel => LeaderKill.RunAsync(_context, cancel), cancellationToken);

    /// <summary>Performs a planned switchover, and waits until both replicas stream from the new leader.</summary>
    public Task<LeaderChange> SwitchoverAsync(CancellationToken cancellationToken = default) =>
        ChangeLeaderAsync(
            SwitchoverCommand.Definition,
            async cancel =>
            {
                var result = await Switchover.ConfirmAndRunAsync(_context, new(), cancel);
                return new(result.From, result.To);
            },
            cancellationToken
        );

    /// <summary>Closes the connection to Docker. The cluster keeps running until <c>hapg dev down</c>.</summary>
    public void Dispose()
    {
        _context.Dispose();
        _session.Dispose();
    }

    private static async Task<DevCluster> UpAsync(string manifest, DevClusterOptions options, CancellationToken cancel)
    {
        (ClusterTopology source, var sqlFiles) = DevManifest.Compile(
            ManifestSource.Find([Locate(manifest)], ManifestOptions.DefaultEnvironment, cluster: null)[0]
        );
        Reporter report = new(options.Progress ?? new Progress<ProgressLine>()) { Translate = DevAdvice.Translate };
        using IDisposable held = await DevLock.TakeAsync(report, cancel);
        DevSession session = await DevSession.OpenAsync(source, new() { Yes = options.InitializeSwarm }, report, cancel);
        try
        {
            if (!session.Engine.HasSwarm && !options.InitializeSwarm)
                throw new DeployException(
                    ExitCode.NotConfirmed,
                    "The development cluster needs a single-node swarm, but Docker Engine is not in a swarm.",
                    $"Run 'hapg dev up' once, or set {nameof(DevClusterOptions)}.{nameof(DevClusterOptions.InitializeSwarm)}."
                );
            DevUp up = new(session, sqlFiles) { Reuse = true };
            return new(session, up, await up.RunAsync(cancel));
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    private static string Locate(string manifest)
    {
        for (DirectoryInfo? at = new(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (Path.GetFullPath(manifest, at.FullName) is var path && File.Exists(path))
                return path;
        }
        throw DeployException.BadUsage(
            $"The manifest '{manifest}' was not found from {AppContext.BaseDirectory} or any of its parents.",
            "Specify its path from the repository's root, or an absolute path."
        );
    }

    private Task<LeaderChange> ChangeLeaderAsync(
        CommandDefinition command,
        Func<CancellationToken, Task<LeaderChange>> change,
        CancellationToken cancel
    ) =>
        InTurnAsync(
            async token =>
            {
                await GateWait.ForMembersAsync(_context, Gate.Members, token);
                return await ClusterGuard.RunAsync(
                    _context,
                    new(command.Name, command.Guard, BreakLock: false, MaintenanceUnseen: false),
                    change,
                    token
                );
            },
            cancel
        );

    private Task<T> InTurnAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancel) =>
        ExplainAsync(
            async () =>
            {
                using IDisposable held = await DevLock.TakeAsync(_session.Report, cancel);
                if (!await _up.IsDeployedAsync(_context.Topology, cancel))
                    throw DeployException.Failed(
                        $"{_session.Name} was changed or removed by another process after it was started.",
                        "Do not use different manifests with the same cluster name at the same time."
                    );
                return await work(cancel);
            },
            cancel
        );

    /// <summary>Test runners show only an exception's message, so it includes the remedy.</summary>
    private static async Task<T> ExplainAsync<T>(Func<Task<T>> work, CancellationToken cancel)
    {
        try
        {
            // A test framework's synchronization context must not delay the renewal of the cluster's lock.
            return await Task.Run(work, cancel).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException || !cancel.IsCancellationRequested)
        {
            DeployException failure =
                e is NpgsqlException
                    ? DeployException.Failed($"A statement on the development cluster failed: {e.Message}.", "Run 'hapg dev doctor'.")
                    : Failure.OfOperation(e);
            string remedy = DevAdvice.Translate(failure.Remedy);
            throw new DeployException(failure.ExitCode, $"{DevAdvice.Translate(failure.Message)} {remedy}", remedy, e);
        }
    }
}

/// <summary>The names of the leader before and after a failover or a switchover.</summary>
public sealed record LeaderChange(string From, string To);
