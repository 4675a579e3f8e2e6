using System.Text.RegularExpressions;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Probes;

/// <summary>Runs a query through each pooler, as an application would.</summary>
internal static partial class PoolerLogins
{
    /// <summary>A pooler without a server keeps its clients waiting for minutes.</summary>
    private static readonly ScaledLimit s_limit = ScaledLimit.Response(TimeSpan.FromSeconds(10));

    /// <returns>The errors by host name.</returns>
    public static async Task<Dictionary<string, string>> FailuresAsync(CommandContext context, CancellationToken cancel)
    {
        Database database = new(context);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(context.Scale.Of(s_limit));
        var all = await Task.WhenAll((await context.ReadyNodesAsync(ServiceNames.PgBouncer, cancel)).Select(FailureAsync));
        return all.Where(static f => f.Error.Length > 0).DistinctBy(static f => f.Node).ToDictionary();

        async Task<(string Node, string Error)> FailureAsync(SwarmNode node)
        {
            try
            {
                await (await database.OpenAtPoolerAsync(node.Address, limit.Token)).Connection.DisposeAsync();
                return (node.Hostname, "");
            }
            catch (Exception e) when (Database.IsFailure(e, cancel) || e is DeployException)
            {
                string reason = limit.IsCancellationRequested ? "no response" : database.Explain(e);
                // The pooler does not tell its clients why a password lookup has failed.
                var tasks = await context.Swarm.TasksAsync($"{context.Topology.Name}_{ServiceNames.PgBouncer}", cancel);
                TaskResponse? task = tasks.FirstOrDefault(t => t.NodeID == node.Id && t.Status?.State == TaskState.Running);
                var log = task is null ? [] : (await LogError.LinesAsync(context.Swarm, task, cancel)).Known ?? [];
                string? quote = LogError.Quote(log.Reverse(), ServerError());
                return (node.Hostname, quote is null ? reason : $"{reason}. Its last error is: {quote}");
            }
        }
    }

    [GeneratedRegex("(error in auth_query|server login failed|TLS handshake error).*", RegexOptions.NonBacktracking)]
    private static partial Regex ServerError();
}
