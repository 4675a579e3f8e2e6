using System.Diagnostics;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// A readiness check. It is degraded while a failover may be in progress. It is unhealthy after a longer outage, and after an error that no
/// failover fixes.
/// </summary>
internal sealed class ClusterHealthCheck(HAPostgresDataSource database) : IHealthCheck
{
    /// <summary>When the first check failed of those that failed last; null after one that succeeded.</summary>
    private long? _failing;

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Timeout);
        try
        {
            await database.AskAsync(limit.Token).ConfigureAwait(false);
            _failing = null;
            return HealthCheckResult.Healthy();
        }
        catch (NpgsqlException e) when (!limit.IsCancellationRequested && Failures.IsPermanent(e))
        {
            Exception cause = Failures.Chain(e).OfType<PostgresException>().FirstOrDefault() ?? e.GetBaseException();
            return new(
                context.Registration.FailureStatus,
                $"The connection was rejected: {cause.Message.TrimEnd('.')}. Check the connection settings.",
                e
            );
        }
        catch (Exception e) when (e is NpgsqlException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            TimeSpan since = Stopwatch.GetElapsedTime(_failing ??= Stopwatch.GetTimestamp());
            TimeSpan longest = database.Database.LongestFailover.TimeSpan;
            string text = $"The leader has not responded for {since.TotalSeconds:0} s. A failover can take {longest.TotalSeconds:0} s.";
            return since < longest ? HealthCheckResult.Degraded(text, e) : new(context.Registration.FailureStatus, text, e);
        }
    }
}
