using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status.Logs;

/// <summary>Reads the logs of services on any host through the manager.</summary>
internal sealed class LogReader(CommandContext context, LogFilter filter, bool follow)
{
    /// <summary>Following starts this long before the newest line that was read, because the hosts' clocks can differ.</summary>
    private static readonly TimeSpan s_overlap = TimeSpan.FromSeconds(10);

    /// <param name="service">Its name in the stack; null for all.</param>
    public async Task<IReadOnlyList<string>> ServicesAsync(string? service, CancellationToken cancel)
    {
        string prefix = $"{context.Topology.Name}_";
        List<string> names =
        [
            .. (await context.Swarm.ServicesAsync(context.Topology.Name, cancel)).Select(s => s.Spec!.Name![prefix.Length..]),
        ];
        if (names.Count == 0)
            throw DeployException.Failed($"{context.Topology.Name} is not deployed in this swarm.", "Run 'deploy' first.");
        if (service is { } asked && !names.Contains(asked))
            throw DeployException.BadUsage($"There is no service '{asked}'.", $"Services: {string.Join(", ", names)}.");
        return service is null ? names : [service];
    }

    /// <summary>
    /// Reads the existing lines one task at a time, because Docker stalls if one stream carries the long logs of two tasks on one host.
    /// </summary>
    /// <param name="take">Gets each line, and which task wrote it.</param>
    public async Task ReadAsync(string name, Action<string, LogLine> take, CancellationToken cancel)
    {
        string service = $"{context.Topology.Name}_{name}";
        DateTimeOffset? since = DateTimeOffset.UtcNow - filter.Since;
        Dictionary<string, TaskPosition> positions = [];
        DeployException? refusal = null;
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(context.Options.Timeout);
        foreach (TaskResponse task in (await context.Swarm.TasksAsync(service, cancel)).Reverse())
        {
            if (string.IsNullOrEmpty(task.Status?.ContainerStatus?.ContainerID))
                continue;
            try
            {
                await StreamAsync(service, ServiceLog.SourceOf(task), Parameters(since, false), line => Take(line, false), limit.Token);
            }
            catch (DockerApiException e) when (e.StatusCode == HttpStatusCode.NotFound)
            {
                // Swarm may have removed the task and its log since it was listed.
                if ((await context.Swarm.FindTasksAsync(service, cancel))?.Any(t => t.ID == task.ID) == true)
                    refusal = DeployException.Failed(
                        $"The Swarm manager lists task {task.ID} of {service}, but did not find its log (HTTP 404).",
                        $"Read it with 'docker service logs {task.ID}'.",
                        e
                    );
            }
            catch (DeployException e)
            {
                refusal = e;
            }
        }
        if (!follow)
        {
            if (refusal is not null)
                throw refusal;
            return;
        }
        // Only the service's stream includes future tasks. It also carries the logs that a manager refuses to read without following.
        if (refusal is null && positions.Values.Select(static p => p.Time).Max(StringComparer.Ordinal) is { } newest)
            since = new[] { since, DateTimeOffset.Parse(newest, CultureInfo.InvariantCulture) - s_overlap }.Max();
        await StreamAsync(service, service, Parameters(since, true), line => Take(line, true), cancel);

        void Take(string line, bool overlaps)
        {
            // The time, which node, service and task, and the text.
            if (line.TrimEnd('\r').Split(' ', 3) is not [var time, var task, .. var rest])
                return;
            if (!positions.TryGetValue(task, out TaskPosition? position))
                positions[task] = position = new TaskPosition(new LogLevels(name));
            bool newer = string.CompareOrdinal(time, position.Time) > 0;
            if (overlaps && !newer)
                return;
            if (!overlaps && newer)
                position.Time = time;
            string text = string.Concat(rest);
            LogLine read = new(time, name, position.Levels.Of(text), text);
            if (LogLevels.Shows(filter.Level, read.Level) && filter.Grep?.IsMatch(text) != false)
                take(task, read);
        }
    }

    private ServiceLogsParameters Parameters(DateTimeOffset? since, bool following) =>
        new()
        {
            ShowStdout = true,
            ShowStderr = true,
            Follow = following,
            Timestamps = true,
            Details = true,
            Tail = filter.Tail?.ToString(CultureInfo.InvariantCulture) ?? "all",
            Since = since?.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
        };

    private async Task StreamAsync(
        string service,
        string source,
        ServiceLogsParameters query,
        Action<string> take,
        CancellationToken cancel
    )
    {
        using MultiplexedStream stream = await context.Swarm.Api.Swarm.GetServiceLogsAsync(source, false, query, cancel);
        byte[] buffer = new byte[1 << 15];
        Dictionary<MultiplexedStream.TargetStream, LogLines> outputs = [];
        Task<MultiplexedStream.ReadResult> ReadAsync() => stream.ReadOutputAsync(buffer, 0, buffer.Length, cancel);
        while (await ServiceLog.ReadAsync(service, ReadAsync) is { EOF: false } read)
        {
            if (!outputs.TryGetValue(read.Target, out LogLines? lines))
                outputs[read.Target] = lines = new LogLines();
            foreach (string line in lines.Take(buffer.AsSpan(0, read.Count)))
                take(line);
        }
        foreach (string rest in outputs.Values.Select(static o => o.Rest).Where(static t => t.Length > 0))
            take(rest);
    }

    private sealed record TaskPosition(LogLevels Levels)
    {
        /// <summary>The time of the task's newest line that was read before following began.</summary>
        public string? Time { get; set; }
    }
}

/// <summary>Selects log lines. A null criterion matches every line.</summary>
/// <param name="Tail">The number of lines from the end of each task's log.</param>
/// <param name="Level">The minimum severity, one of <see cref="LogLevels.All"/>.</param>
internal sealed record LogFilter(TimeSpan? Since, int? Tail, string? Level, Regex? Grep);
