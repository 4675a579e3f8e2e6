using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Patroni;

/// <summary>Patroni's REST API, which is published nowhere: asked from inside the cluster's network.</summary>
internal static class PatroniApi
{
    /// <summary>The job's error code if it could not connect to any member.</summary>
    internal const string NotSent = "not-sent";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);

    /// <summary>What a one-shot service needs to change something at a member.</summary>
    public static IReadOnlyList<string> Secrets { get; } = [.. InternalJob.ClientCertificate, InternalJob.RestApi];

    /// <summary>Asks the first of the members that can be reached.</summary>
    /// <param name="body">JSON; empty for none.</param>
    /// <exception cref="DeployException">None of the members answers.</exception>
    public static async Task<PatroniAnswer> AskAsync(
        CommandContext context,
        string method,
        string path,
        string body,
        IReadOnlyList<string> members,
        TimeSpan limit,
        CancellationToken cancel
    ) => (await AskAsync(context, new(members, Each: false, method, path, body, limit.TotalSeconds), cancel))[0];

    /// <summary>Asks any member: for what all of them know.</summary>
    public static Task<PatroniAnswer> AskAnyAsync(
        CommandContext context,
        string method,
        string path,
        string body,
        CancellationToken cancel
    ) => AskAsync(context, method, path, body, [.. context.Topology.Patroni.Members.Select(static m => m.Name)], s_limit, cancel);

    /// <summary>Asks each of the members.</summary>
    /// <returns>The answers of those that can be reached.</returns>
    /// <exception cref="DeployException">None of the members answers.</exception>
    public static Task<IReadOnlyList<PatroniAnswer>> AskEachAsync(
        CommandContext context,
        string method,
        string path,
        string body,
        IReadOnlyList<string> members,
        CancellationToken cancel
    ) => AskAsync(context, new(members, Each: true, method, path, body, s_limit.TotalSeconds), cancel);

    private static async Task<IReadOnlyList<PatroniAnswer>> AskAsync(CommandContext context, Request request, CancellationToken cancel)
    {
        var limit = TimeSpan.FromSeconds(((request.Each ? request.Members.Count : 1) * request.Timeout) + 60);
        InternalJob JobOn(string? node) =>
            new(context)
            {
                Secrets = Secrets,
                Settings = new() { Limit = limit, NodeId = node },
            };
        var result = await JobOn(null)
            .RunAsync(request, cancel, request is { Method: "GET", Each: false } ? static r => r is [{ Status: 200 }] : null);
        // After a reboot, the node that Swarm chose can be missing from the overlay network for a minute.
        if (result.Code == NotSent && request.Method != "GET" && await MemberNodeAsync(context, cancel) is { } memberNode)
            result = await JobOn(memberNode).RunAsync(request, cancel);
        return result.Need(
            $"Could not reach the Patroni REST API on {string.Join(", ", request.Members)}",
            "Run 'status' to check the members, and 'logs <member>' to find the cause."
        );
    }

    /// <returns>The ID of an available node that runs a member, or null if there is none.</returns>
    private static async Task<string?> MemberNodeAsync(CommandContext context, CancellationToken cancel)
    {
        IEnumerable<TaskResponse> tasks = await RunningImage.TasksAsync(context, ServiceKind.Patroni, cancel);
        return (await context.Swarm.NodesAsync(cancel))
            .Where(static n => n is { Ready: true, Availability: "active", UnreachableAt: null })
            .FirstOrDefault(n => tasks.Any(t => t.NodeID == n.Id && t.Status?.State == TaskState.Running))
            ?.Id;
    }

    [AgentJob("api", "patroni.api.request")]
    internal sealed record Request(IReadOnlyList<string> Members, bool Each, string Method, string Path, string Body, double Timeout)
        : IAgentRequest<PatroniAnswer[]>
    {
        bool IAgentRequest<PatroniAnswer[]>.Reads => Method == "GET";
    }
}

/// <param name="Status">HTTP's.</param>
internal sealed record PatroniAnswer(string Member, int Status, string Text)
{
    public PatroniAnswer Succeeded(string what) =>
        Status is >= 200 and < 300
            ? this
            : throw DeployException.Failed(
                $"{what} was rejected by {Member} with status {Status}: {Text}.",
                "Run 'status' and 'doctor' to check the cluster."
            );
}
