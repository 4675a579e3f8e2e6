using System.Globalization;
using System.Text.RegularExpressions;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

internal enum ConnectionLimit
{
    Source,
    Proxy,
    PoolerClients,
    Server,
    Role,
    Database,
}

/// <summary>The last time at which a container logged that it rejected a client at one limit.</summary>
/// <param name="Service">The service's name in the stack.</param>
/// <param name="Name">The address, role or database that the limit applies to, or an empty string.</param>
internal sealed record Rejection(string Service, string Host, ConnectionLimit Limit, string Name, DateTimeOffset At);

/// <summary>Reads rejections from the logs. The current connections would not show them, because a pool shrinks after its peak.</summary>
internal static partial class Rejections
{
    private const int Tail = 2000;

    public static async Task<Observation<Rejection[]>[]> ReadAsync(CommandContext context, ClusterState state, CancellationToken cancel)
    {
        var reads =
            from service in state.Services
            where ServiceKinds.Of(context.Topology, service.Spec!.Name!) is ServiceKind.Patroni or ServiceKind.Pooler or ServiceKind.Proxy
            from task in state.TasksOf(service)
            where task.Status?.State == TaskState.Running
            join node in state.Nodes.Where(static n => n.Ready) on task.NodeID equals node.Id
            select ReadAsync(ServiceKinds.KeyOf(context.Topology, service.Spec!.Name!), node.Hostname, task);
        return await Task.WhenAll(reads);

        async Task<Observation<Rejection[]>> ReadAsync(string service, string host, TaskResponse task)
        {
            var lines = await TaskLog.LastLinesAsync(context.Swarm, ServiceLog.SourceOf(task), task.ID!, Tail, cancel);
            return lines.Select(log => Find(service, host, log));
        }
    }

    /// <param name="lines">Each starts with Docker's timestamp.</param>
    internal static Rejection[] Find(string service, string host, IEnumerable<string> lines)
    {
        Regex pattern = service switch
        {
            ServiceNames.HAProxy => OfProxy(),
            ServiceNames.PgBouncer => OfPooler(),
            _ => OfServer(),
        };
        var found =
            from line in lines.Reverse()
            let match = pattern.Match(line)
            where match.Success
            let limit = Enum.GetValues<ConnectionLimit>().First(l => match.Groups[$"{l}"].Success)
            let time = DateTimeOffset.Parse(match.Groups["time"].Value, CultureInfo.InvariantCulture)
            select new Rejection(service, host, limit, match.Groups[$"{limit}"].Value, time);
        return [.. found.DistinctBy(static r => (r.Limit, r.Name))];
    }

    /// <summary>The termination state sQ means that the client has waited in the queue until its timeout.</summary>
    [GeneratedRegex(
        @"^(?<time>\S+) (source-limit: (?<Source>\S+) has reached |\S+ (\S+ )?(primary|replicas)-clients .* sQ(?<Proxy>)( |$))",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture
    )]
    private static partial Regex OfProxy();

    [GeneratedRegex(
        @"^(?<time>\S+) (source-limit: (?<Source>\S+) has reached |.* no more connections allowed \(max_client_conn\)(?<PoolerClients>))",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture
    )]
    private static partial Regex OfPooler();

    /// <summary>The first two spaces of a message follow its severity, so a statement that quotes the message does not match.</summary>
    [GeneratedRegex(
        @"^(?<time>\S+) (\S+ )*FATAL:  ((sorry, too many clients|remaining connection slots are reserved)(?<Server>)"
            + @"|too many connections for (role ""(?<Role>.*)""|database ""(?<Database>.*)"")$)",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture
    )]
    private static partial Regex OfServer();
}
