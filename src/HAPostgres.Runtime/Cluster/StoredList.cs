using System.Globalization;
using System.Net;
using System.Text.Json;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>A list that is kept in the swarm as a config of the stack: every machine that asks sees it.</summary>
/// <param name="kind">One word, of eight letters at most.</param>
internal sealed class StoredList<T>(CommandContext context, string kind)
{
    /// <summary>Tells it from a deployment's record, whose label has the cluster's name alone.</summary>
    private string Mark => $"{context.Topology.Name} {kind}";

    /// <returns>Nothing where it was never written.</returns>
    /// <exception cref="DeployException">The config holds something else.</exception>
    public async Task<IReadOnlyList<T>> ReadAsync(CancellationToken cancel) => Newest(await ConfigsAsync(cancel));

    public async Task ChangeAsync(Func<IReadOnlyList<T>, IEnumerable<T>> change, CancellationToken cancel)
    {
        IReadOnlyList<SwarmConfig> before = await ConfigsAsync(cancel);
        T[] items = [.. change(Newest(before))];
        string cluster = context.Topology.Name;
        // A config cannot be changed, so there is a new one. Its number is the highest whatever the clock of the last writer said.
        long number = before.Select(static c => NumberOf(c) + 1).Append(context.Clock.GetUtcNow().ToUnixTimeMilliseconds()).Max();
        SwarmConfigSpec spec = new()
        {
            Name = string.Create(CultureInfo.InvariantCulture, $"{(cluster.Length > 40 ? cluster[..40] : cluster)}_{kind}_{number}"),
            Data = JsonSerializer.SerializeToUtf8Bytes(items),
            Labels = new Dictionary<string, string> { [StackLabels.Namespace] = cluster, [StackLabels.Record] = Mark },
        };
        SwarmClient swarm = context.Swarm;
        if (items.Length > 0)
            await swarm.Retries.ChangeAsync(
                () => swarm.Api.Configs.CreateConfigAsync(new() { Config = spec }, cancel),
                HttpStatusCode.Conflict,
                cancel
            );
        foreach (SwarmConfig config in before.OrderBy(NumberOf))
            await swarm.Retries.ChangeAsync(() => swarm.Api.Configs.RemoveConfigAsync(config.ID!, cancel), HttpStatusCode.NotFound, cancel);
    }

    private async Task<IReadOnlyList<SwarmConfig>> ConfigsAsync(CancellationToken cancel) =>
        [
            .. (await context.Swarm.ConfigsAsync(cancel)).Where(c =>
                c.Spec?.Labels?.TryGetValue(StackLabels.Record, out string? mark) == true && mark == Mark
            ),
        ];

    private static long NumberOf(SwarmConfig config) =>
        long.TryParse(config.Spec!.Name!.Split('_')[^1], CultureInfo.InvariantCulture, out long number) ? number : 0;

    private static List<T> Newest(IEnumerable<SwarmConfig> configs)
    {
        if (configs.MaxBy(NumberOf)?.Spec is not { } config)
            return [];
        try
        {
            return JsonSerializer.Deserialize<List<T>>([.. config.Data!])!;
        }
        catch (JsonException e)
        {
            throw DeployException.Failed(
                $"Could not parse Swarm config {config.Name}: {e.Message}",
                $"To discard the records in it, run 'docker config rm {config.Name}'. The cluster runs without this config."
            );
        }
    }
}
