using System.Globalization;
using System.Net;
using System.Text.Json;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>
/// One command at a time changes the cluster. The lock is a service without tasks: its name is unique in the swarm, its labels say who
/// holds it, and an update of them that rests on an old version is refused. The holder renews it; one that nobody renews belongs to a
/// program that died, and the next takes it over. No clock of two machines is compared: the next one watches whether it is renewed.
/// </summary>
internal sealed class ClusterLock : IAsyncDisposable
{
    /// <summary>Unique to one run: user, host name and process number are the same in two containers of one image.</summary>
    private const string OwnerLabel = "hapostgres.lock.owner";
    private const string HolderLabel = "hapostgres.lock.holder";
    private const string CommandLabel = "hapostgres.lock.command";
    private const string SinceLabel = "hapostgres.lock.since";
    private const string BeatLabel = "hapostgres.lock.beat";

    private static readonly TimeSpan s_beat = TimeSpan.FromSeconds(3);

    /// <summary>Several renewals: a busy holder is not a dead one.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(18);

    private static readonly ScaledLimit s_releaseLimit = ScaledLimit.Docker(TimeSpan.FromSeconds(15));

    private readonly CommandContext _context;
    private readonly string _name;
    private readonly Dictionary<string, string> _labels;
    private readonly CancellationTokenSource _lost;
    private readonly CancellationTokenSource _stop = new();
    private Task _beating = Task.CompletedTask;
    private long _renewed;

    private ClusterLock(CommandContext context, string command, CancellationToken cancel)
    {
        _context = context;
        _name = NameOf(context.Topology);
        _lost = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        _labels = new Dictionary<string, string>
        {
            [StackLabels.Lock] = context.Topology.Name,
            [OwnerLabel] = context.RunId,
            [CommandLabel] = command,
            [HolderLabel] = $"{Environment.UserName}@{Environment.MachineName}, process {Environment.ProcessId}",
            [SinceLabel] = DateTime.UtcNow.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture),
        };
    }

    /// <summary>Ends when the run is cancelled, and when the lock was lost to another.</summary>
    public CancellationToken Held => _lost.Token;

    /// <summary>Whether another program took the lock while this one was held up.</summary>
    public bool Lost { get; private set; }

    /// <summary>The run from which the lock was taken over, or null if the lock was free.</summary>
    public string? PreviousOwner { get; private set; }

    /// <summary>Whether another command is entitled to take the lock.</summary>
    private bool IsExpired => _context.Clock.GetElapsedTime(Volatile.Read(ref _renewed)) > s_patience;

    public static string NameOf(ClusterTopology topology) =>
        $"{(topology.Name.Length > 50 ? topology.Name[..50] : topology.Name)}-deploy-lock";

    /// <param name="command">What takes it, for the message that others get.</param>
    /// <param name="breakLock">Whether to take the lock of a command that is running.</param>
    /// <exception cref="DeployException">Another command is running.</exception>
    public static async Task<ClusterLock> TakeAsync(CommandContext context, string command, bool breakLock, CancellationToken cancel)
    {
        ClusterLock taken = new(context, command, cancel);
        if (!await taken.CreateAsync(cancel))
            await taken.TakeOverAsync(breakLock, cancel);
        taken._beating = taken.BeatAsync();
        return taken;
    }

    /// <returns>Null where anybody holds the lock, alive or not.</returns>
    public static async Task<ClusterLock?> TryTakeAsync(CommandContext context, string command, CancellationToken cancel)
    {
        ClusterLock taken = new(context, command, cancel);
        if (!await taken.CreateAsync(cancel))
            return null;
        taken._beating = taken.BeatAsync();
        return taken;
    }

    /// <summary>Whether this run holds the lock.</summary>
    public static async Task<bool> IsHeldAsync(CommandContext context, CancellationToken cancel) =>
        Label(await FindWithRetriesAsync(context, cancel), OwnerLabel) == context.RunId;

    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        await _beating;
        _context.Swarm.Retries.IsLockExpired = null;
        if (!Lost)
        {
            using CancellationTokenSource limit = new(_context.Scale.Of(s_releaseLimit));
            try
            {
                // Another command can have taken the lock since the last renewal.
                SwarmService? found = await ReadAsync(_context, limit.Token);
                if (Label(found, OwnerLabel) == _context.RunId)
                    await RemoveAsync(found!, limit.Token);
            }
            catch (Exception e)
                when (e is DockerApiException or OperationCanceledException or HttpRequestException or IOException or JsonException)
            {
                // A lock that is not renewed is taken over by the next command.
            }
        }
        _lost.Dispose();
        _stop.Dispose();
    }

    private async Task<bool> CreateAsync(CancellationToken cancel)
    {
        try
        {
            await _context.Swarm.CreateServiceAsync(Specify(), cancel);
            // A retried request counts a name conflict as success, although the service can belong to another command.
            return !_context.Swarm.Retries.IsEnabled || await IsHeldAsync(_context, cancel);
        }
        catch (DockerApiException e)
            when (EngineRefusal.Explain(e) is var reason
                && (
                    reason.Contains("already exists", StringComparison.Ordinal)
                    || reason.Contains("name conflicts", StringComparison.Ordinal)
                )
            )
        {
            return false;
        }
    }

    private async Task TakeOverAsync(bool breakLock, CancellationToken cancel)
    {
        string cluster = _context.Topology.Name;
        SwarmService? first = await FindWithRetriesAsync(_context, cancel);
        SwarmService? now = first;
        if (first is not null && !breakLock)
        {
            _context.Report.Line("lock", $"held by {Holder(first)}, checking whether that command is still running");
            await Wait.UntilAsync(
                _context.Clock,
                s_patience,
                async () => Beat(now = await FindWithRetriesAsync(_context, cancel)) != Beat(first),
                cancel
            );
            if (now is not null && Beat(now) != Beat(first))
                throw DeployException.Failed(
                    $"Another command is running on {cluster}: {Holder(now)} holds the lock. Nothing was changed.",
                    "Wait for it to finish, then check 'status' and 'plan'. A stale lock is taken over automatically. To take the lock "
                        + "immediately and abort the other command, use --break-lock."
                );
        }
        // Swarm has no conditional removal. The new service has another ID, so the previous holder cannot remove it.
        if (now is not null)
            await RemoveAsync(now, cancel);
        if (!await CreateAsync(cancel))
            throw DeployException.Failed(
                $"Another command has just started on {cluster}. Nothing was changed.",
                "Wait for it to finish, then check 'status' and 'plan'."
            );
        if (now is null)
            return;
        PreviousOwner = Label(now, OwnerLabel);
        _context.Report.Warn("lock", $"taken over from {Holder(now)}, {(breakLock ? "as requested" : "which is no longer running")}");
    }

    private async Task BeatAsync()
    {
        _renewed = _context.Clock.GetTimestamp();
        _context.Swarm.Retries.IsLockExpired = () => IsExpired;
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(s_beat, _context.Clock, _stop.Token);
                SwarmService? mine = await FindAsync(_context, _stop.Token);
                if (Label(mine, OwnerLabel) != _context.RunId)
                    Lost = true;
                else if (await RenewAsync(mine!, _stop.Token))
                    Volatile.Write(ref _renewed, _context.Clock.GetTimestamp());
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) when (e is DockerApiException or IOException or JsonException || EngineFailure.IsConnection(e))
            {
                // A manager that is away for a moment is no loss yet.
            }
            // Work with retries is suspended until a renewal shows that no other command took the lock.
            Lost |= IsExpired && !_context.Swarm.Retries.InUse;
            if (Lost)
            {
                _lost.Cancel();
                return;
            }
        }
    }

    private async Task<bool> RenewAsync(SwarmService there, CancellationToken cancel)
    {
        try
        {
            await _context.Swarm.Api.Swarm.UpdateServiceAsync(
                there.ID!,
                new ServiceUpdateParameters { Service = Specify(), Version = (long)(there.Version?.Index ?? 0) },
                cancel
            );
            return true;
        }
        catch (DockerApiException e) when (StaleVersion.Is(e))
        {
            return false;
        }
    }

    private async Task RemoveAsync(SwarmService service, CancellationToken cancel)
    {
        try
        {
            await _context.Swarm.Api.Swarm.RemoveServiceAsync(service.ID!, cancel);
        }
        catch (DockerApiException e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            // Another command has removed it.
        }
    }

    private static Task<SwarmService?> FindWithRetriesAsync(CommandContext context, CancellationToken cancel) =>
        context.Swarm.Retries.SendAsync(() => FindAsync(context, cancel), cancel);

    /// <summary>
    /// If the engine of the swarm's leader restarts, the other managers forward requests to it until they elect a leader. It answers with
    /// earlier states while it replays its log, and it lists no node as the leader. Only a run's own lock is accepted from such a manager.
    /// </summary>
    private static async Task<SwarmService?> FindAsync(CommandContext context, CancellationToken cancel)
    {
        SwarmService? found = await ReadAsync(context, cancel);
        if (Label(found, OwnerLabel) == context.RunId)
            return found;
        if (!(await context.Swarm.Api.Swarm.ListNodesAsync(cancel)).Any(static n => n.ManagerStatus?.Leader == true))
            throw new DockerApiException(HttpStatusCode.ServiceUnavailable, "the swarm's managers are electing a leader");
        return await ReadAsync(context, cancel);
    }

    private static async Task<SwarmService?> ReadAsync(CommandContext context, CancellationToken cancel) =>
        (
            await context.Swarm.Api.Swarm.ListServicesAsync(
                new ServiceListParameters { Filters = Filters.Of("label", $"{StackLabels.Lock}={context.Topology.Name}") },
                cancel
            )
        ).FirstOrDefault();

    private ServiceSpec Specify() =>
        new()
        {
            Name = _name,
            Labels = new Dictionary<string, string>(_labels) { [BeatLabel] = Guid.NewGuid().ToString("N") },
            Mode = new ServiceMode { Replicated = new ReplicatedService { Replicas = 0 } },
            EndpointSpec = new EndpointSpec { Mode = "dnsrr" },
            TaskTemplate = new TaskSpec { ContainerSpec = new ContainerSpec { Image = _context.Topology.Patroni.Image } },
        };

    private static string? Beat(SwarmService? service) => Label(service, BeatLabel);

    private static string Holder(SwarmService? service) =>
        $"'{Label(service, CommandLabel) ?? "deploy"}' ({Label(service, HolderLabel) ?? "unknown user"}, since "
        + $"{Label(service, SinceLabel)})";

    private static string? Label(SwarmService? service, string name) =>
        service?.Spec?.Labels?.TryGetValue(name, out string? value) == true ? value : null;
}
