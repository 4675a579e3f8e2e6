using System.Globalization;
using System.Text.RegularExpressions;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status.Logs;

/// <summary>Reads the logs of services on any host through the manager.</summary>
internal sealed class LogReader(CommandContext context, LogFilter filter, bool follow)
{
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

    /// <param name="take">Gets each line, and which task wrote it.</param>
    public async Task ReadAsync(string name, Action<string, LogLine> take, CancellationToken cancel)
    {
        ServiceLogsParameters parameters = new()
        {
            ShowStdout = true,
            ShowStderr = true,
            Follow = follow,
            Timestamps = true,
            Details = true,
            Tail = filter.Tail?.ToString(CultureInfo.InvariantCulture) ?? "all",
            Since = (DateTimeOffset.UtcNow - filter.Since)?.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
        };
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        if (!follow)
            limit.CancelAfter(context.Options.Timeout);
        string service = $"{context.Topology.Name}_{name}";
        using MultiplexedStream stream = await context.Swarm.Api.Swarm.GetServiceLogsAsync(service, false, parameters, limit.Token);
        byte[] buffer = new byte[1 << 15];
        Dictionary<MultiplexedStream.TargetStream, LogLines> outputs = [];
        Dictionary<string, LogLevels> tasks = [];
        Task<MultiplexedStream.ReadResult> ReadAsync() => stream.ReadOutputAsync(buffer, 0, buffer.Length, limit.Token);
        while (await ServiceLog.ReadAsync(service, ReadAsync) is { EOF: false } read)
        {
            if (!outputs.TryGetValue(read.Target, out LogLines? lines))
                outputs[read.Target] = lines = new LogLines();
            Take(lines.Take(buffer.AsSpan(0, read.Count)));
        }
        Take(outputs.Values.Select(static o => o.Rest).Where(static t => t.Length > 0));

        void Take(IEnumerable<string> lines)
        {
            foreach (string line in lines)
            {
                // The time, which node, service and task, and the text.
                if (line.TrimEnd('\r').Split(' ', 3) is not [var time, var task, .. var rest])
                    continue;
                string text = string.Concat(rest);
                if (!tasks.TryGetValue(task, out LogLevels? levels))
                    tasks[task] = levels = new LogLevels(name);
                LogLine read = new(time, name, levels.Of(text), text);
                if (LogLevels.Shows(filter.Level, read.Level) && filter.Grep?.IsMatch(text) != false)
                    take(task, read);
            }
        }
    }
}

/// <summary>Selects log lines. A null criterion matches every line.</summary>
/// <param name="Tail">The number of lines from the end of each task's log.</param>
/// <param name="Level">The minimum severity, one of <see cref="LogLevels.All"/>.</param>
internal sealed record LogFilter(TimeSpan? Since, int? Tail, string? Level, Regex? Grep);
