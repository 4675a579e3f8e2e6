using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Runs a query through each pooler, as an application would.</summary>
internal static class PoolerLogins
{
    /// <summary>A pooler without a server keeps its clients waiting for minutes.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(10);

    public static async Task<IEnumerable<string>> FailuresAsync(CommandContext context, CancellationToken cancel)
    {
        Database database = new(context);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_limit);
        return (await Task.WhenAll((await context.ReadyNodesAsync(ServiceNames.PgBouncer, cancel)).Select(FailureAsync))).OfType<string>();

        async Task<string?> FailureAsync(SwarmNode node)
        {
            try
            {
                await (await database.OpenAtPoolerAsync(node.Address, limit.Token)).Connection.DisposeAsync();
                return null;
            }
            catch (Exception e) when (Database.IsFailure(e, cancel) || e is DeployException)
            {
                string reason = limit.IsCancellationRequested ? "no response" : database.Explain(e);
                return $"the database through the pooler on {node.Hostname}: {reason}";
            }
        }
    }
}
