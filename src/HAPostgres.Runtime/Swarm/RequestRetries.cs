using System.Net;
using System.Text.Json;
using Docker.DotNet;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Repeats failed requests to the manager during work that is expensive to abort. Other work fails immediately.</summary>
internal sealed class RequestRetries(TimeProvider clock)
{
    /// <summary>The engine also reports permanent errors with status 500, so an unknown one gets only this many attempts.</summary>
    private const int ServerErrorAttempts = 5;

    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);
    private static readonly string[] s_electionErrors = ["leader", "raft", "deadline exceeded", "code = Unavailable"];

    private readonly AsyncLocal<Scope?> _scope = new();
    private int _scopes;

    /// <summary>Whether any work with retries is in progress.</summary>
    public bool InUse => Volatile.Read(ref _scopes) > 0;

    /// <summary>Whether the caller's requests are retried.</summary>
    public bool IsEnabled => _scope.Value is { Exhausted: false, Cancel.IsCancellationRequested: false };

    /// <summary>While this is true, requests wait, because another command may have taken the cluster's lock.</summary>
    public Func<bool>? IsLockExpired { get; set; }

    /// <param name="warn">Called once for each request that is retried.</param>
    /// <param name="cancel">Ends the retries, so that the cleanup after Ctrl-C does not wait for the manager.</param>
    public async Task<T> DuringAsync<T>(Func<Task<T>> work, Action<string>? warn, CancellationToken cancel)
    {
        _scope.Value ??= new Scope(warn, cancel);
        Interlocked.Increment(ref _scopes);
        try
        {
            return await work();
        }
        finally
        {
            Interlocked.Decrement(ref _scopes);
        }
    }

    /// <summary>Sends a request that is safe to repeat.</summary>
    public async Task<T> SendAsync<T>(Func<Task<T>> request, CancellationToken cancel)
    {
        if (!IsEnabled)
            return await request();
        Scope scope = _scope.Value!;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, scope.Cancel);
        long start = clock.GetTimestamp();
        (Exception? failure, int serverErrors) = (null, 0);
        while (clock.GetElapsedTime(start) < s_limit)
        {
            try
            {
                if (IsLockExpired?.Invoke() != true)
                    return await request();
            }
            catch (Exception e)
                when (!either.IsCancellationRequested && (IsOutage(e) || (IsServerError(e) && ++serverErrors < ServerErrorAttempts)))
            {
                if (failure is null)
                    scope.Warn?.Invoke($"{Observation.Reason(e)}; retrying for up to {s_limit.TotalMinutes:0} min");
                failure = e;
            }
            await Task.Delay(s_pause, clock, either.Token);
        }
        scope.Exhausted = true;
        throw failure ?? new HttpRequestException($"the cluster's lock could not be renewed for {s_limit.TotalMinutes:0} min");
    }

    /// <summary>Creates or removes an object. An attempt whose response was lost may have succeeded.</summary>
    /// <param name="applied">The status with which the engine then rejects the next attempt.</param>
    public Task ChangeAsync(Func<Task> request, HttpStatusCode applied, CancellationToken cancel)
    {
        int attempts = 0;
        return SendAsync(AttemptAsync, cancel);

        async Task<bool> AttemptAsync()
        {
            attempts++;
            try
            {
                await request();
                return true;
            }
            catch (DockerApiException e) when (attempts > 1 && e.StatusCode == applied)
            {
                return false;
            }
        }
    }

    private static bool IsServerError(Exception e) =>
        e is DockerApiException { StatusCode: HttpStatusCode.InternalServerError } refusal && !StaleVersion.Is(refusal);

    private static bool IsOutage(Exception e) =>
        e is DockerApiException refusal
            ? refusal.StatusCode > HttpStatusCode.NotImplemented
                || (IsServerError(e) && s_electionErrors.Any(EngineRefusal.Explain(refusal).Contains))
            : e
                is IOException
                    or JsonException
                    or DeployException { ExitCode: ExitCode.EngineUnreachable }
                    or DeployException { ExitCode: ExitCode.NotASwarmManager, IsTransient: true }
                || EngineFailure.IsConnection(e);

    private sealed record Scope(Action<string>? Warn, CancellationToken Cancel)
    {
        public bool Exhausted { get; set; }
    }
}
