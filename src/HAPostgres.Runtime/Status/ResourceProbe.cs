using System.Text.Json;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status;

/// <summary>What each container of the stack uses, asked of every host's own engine by a one-shot service there.</summary>
internal static class ResourceProbe
{
    /// <param name="unseen">Takes what could not be read of a host, and why.</param>
    public static async Task<IReadOnlyList<ContainerUse>> RunAsync(
        CommandContext context,
        IReadOnlyList<SwarmNode> nodes,
        Action<string> unseen,
        CancellationToken cancel
    )
    {
        IReadOnlyList<SwarmNode> hosts = NodeLabels.ActiveHosts(context.Topology, nodes);
        List<ContainerUse> all = [];
        Observation<IReadOnlyList<string>>[] looks = await Task.WhenAll(
            hosts.Select(n => Observation.OfAsync(() => HostAsync(context, n, cancel), cancel))
        );
        foreach ((SwarmNode host, Observation<IReadOnlyList<string>> look) in hosts.Zip(looks))
        {
            if (look.IsSeen(out IReadOnlyList<string>? lines, out string? reason))
                all.AddRange(Read(host.Hostname, context.Topology.Name, lines, unseen));
            else
                unseen($"the containers on {host.Hostname}: {reason}");
        }
        return [.. all.OrderBy(static u => u.Node, StringComparer.Ordinal).ThenBy(static u => u.Service, StringComparer.Ordinal)];
    }

    private static async Task<IReadOnlyList<string>> HostAsync(CommandContext context, SwarmNode node, CancellationToken cancel)
    {
        SwarmJobResult result = await context.Jobs.RunAsync(
            new SwarmJob
            {
                Purpose = "stats",
                Image = context.Topology.Patroni.Image,
                Script = SwarmJobScripts.ReadForHost("container-stats.sh"),
                NodeId = node.Id,
                User = "0:0",
                Mounts = [HostProbe.Root(readOnly: true)],
                Environment = new Dictionary<string, string> { ["HAPG_STACK"] = context.Topology.Name },
                Limit = TimeSpan.FromMinutes(1),
            },
            cancel
        );
        return result.Succeeded ? result.Lines : throw DeployException.Failed(result.Error);
    }

    /// <returns>What can be read; each line that cannot goes to <paramref name="unseen"/>.</returns>
    internal static IEnumerable<ContainerUse> Read(string node, string stack, IEnumerable<string> lines, Action<string> unseen)
    {
        foreach (string[] row in lines.Select(static l => l.Split('|', 2)).Where(static r => r is ["stats" or "silent", _]))
        {
            ContainerUse? use = null;
            try
            {
                use = row[0] == "stats" ? Read(node, stack, row[1]) : null;
            }
            catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
            {
                // Named below, as one that is silent.
            }
            if (use is not null)
            {
                yield return use;
                continue;
            }
            string fault = row[0] == "silent" ? $"Docker returned no statistics for {row[1]}" : "Docker returned an invalid response";
            unseen($"the containers on {node}: {fault}");
        }
    }

    internal static ContainerUse Read(string node, string stack, string json)
    {
        using JsonDocument document = JsonDocument.Parse(json);
        JsonElement root = document.RootElement;
        // "stack_service.slot.task"
        string service = root[0].GetString()!.Split('.')[0];
        JsonElement memory = root[2].GetProperty("memory_stats");
        return new ContainerUse(
            node,
            service.StartsWith(stack + "_", StringComparison.Ordinal) ? service[(stack.Length + 1)..] : service,
            Cpu(root[1].GetProperty("cpu_stats"), root[2].GetProperty("cpu_stats")),
            Size(Used(memory)),
            Size(Number(memory, "limit"))
        );
    }

    // What the kernel could drop at once is no use, as "docker stats" counts it.
    private static double? Used(JsonElement memory) =>
        Number(memory, "usage") is { } usage
            ? usage - (memory.TryGetProperty("stats", out JsonElement stats) ? Number(stats, "inactive_file") ?? 0 : 0)
            : null;

    private static double? Cpu(JsonElement before, JsonElement now) =>
        Number(now, "system_cpu_usage") - Number(before, "system_cpu_usage") is > 0 and double elapsed
            ? (CpuTime(now) - CpuTime(before)) / elapsed * (Number(now, "online_cpus") ?? 1) * 100
            : null;

    private static double? CpuTime(JsonElement cpu) => Number(cpu.GetProperty("cpu_usage"), "total_usage");

    private static double? Number(JsonElement element, string name) =>
        element.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.Number ? value.GetDouble() : null;

    private static string Size(double? bytes) => bytes is { } b ? $"{b / (1 << 20):0} MB" : "";
}
