using System.Text.Json;
using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Patroni;

/// <summary>
/// Patroni's dynamic configuration lives in etcd once the cluster is bootstrapped, and the bootstrap file is never read again: what
/// changed there since must be sent to the running cluster.
/// </summary>
internal static class DynamicConfiguration
{
    /// <summary>The permanent replication slots.</summary>
    internal const string Slots = "slots";

    /// <summary>The cluster that this one follows, while it does.</summary>
    internal const string Standby = "standby_cluster";

    /// <summary>Maps each member to the etcd member on its host.</summary>
    internal const string LocalEtcd = "hapostgres_etcd";

    /// <summary>PgBouncer's settings for single databases and roles.</summary>
    internal const string PoolDatabases = "hapostgres_pool_databases",
        PoolUsers = "hapostgres_pool_users";

    /// <returns>The names of what was changed; empty where the cluster has it all already.</returns>
    public static async Task<IReadOnlyList<string>> ApplyAsync(CommandContext context, JsonObject wanted, CancellationToken cancel)
    {
        JsonObject current = await ReadAsync(context, cancel);
        JsonObject patch = Difference(wanted, current);
        if (patch.Count == 0)
            return [];
        await RequestAsync(context, patch, cancel);
        IReadOnlyList<string> slots = DroppedSlots.Of(patch);
        if (slots.Count > 0)
            await DroppedSlots.DropAsync(context, slots, cancel);
        return [.. Leaves(patch)];
    }

    public static Task<JsonObject> ReadAsync(CommandContext context, CancellationToken cancel) => RequestAsync(context, null, cancel);

    /// <summary>
    /// The patch that changes the current configuration into the wanted one. It removes the parameters, slots, local etcd members and
    /// pools that are not wanted. Other entries that an operator has added are kept.
    /// </summary>
    public static JsonObject Difference(JsonObject wanted, JsonObject current)
    {
        JsonObject patch = [];
        foreach ((string key, JsonNode? value) in wanted)
        {
            JsonNode? existing = current[key];
            // Whether a cluster follows another one is no setting: promote and demote change it.
            if (key == Standby && existing is null)
                continue;
            if (value is JsonObject nested)
            {
                JsonObject difference = Difference(nested, existing as JsonObject ?? []);
                if (key is "parameters" or Slots or LocalEtcd or PoolDatabases or PoolUsers && existing is JsonObject complete)
                {
                    // Patroni removes what is null.
                    foreach ((string name, _) in complete.Where(p => p.Value is not null && !nested.ContainsKey(p.Key)))
                        difference[name] = null;
                }
                if (difference.Count > 0)
                    patch[key] = difference;
            }
            else if (!Same(value, existing))
            {
                patch[key] = value?.DeepClone();
            }
        }
        return patch;
    }

    /// <summary>The configuration that a patch leads to, as Patroni does it: what is null goes.</summary>
    public static JsonObject Patched(JsonObject current, JsonObject patch)
    {
        JsonObject patched = current.DeepClone().AsObject();
        foreach ((string key, JsonNode? value) in patch)
        {
            if (value is null)
                patched.Remove(key);
            else
                patched[key] = value is JsonObject nested ? Patched(patched[key] as JsonObject ?? [], nested) : value.DeepClone();
        }
        return patched;
    }

    private static async Task<JsonObject> RequestAsync(CommandContext context, JsonObject? patch, CancellationToken cancel)
    {
        string what = $"The request to {(patch is null ? "read" : "change")} Patroni's dynamic configuration";
        PatroniAnswer answer = (
            await PatroniApi.AskAnyAsync(context, patch is null ? "GET" : "PATCH", "/config", patch?.ToJsonString() ?? "", cancel)
        ).Succeeded(what);
        return JsonNode.Parse(answer.Text) as JsonObject ?? [];
    }

    /// <summary>The paths of all values, such as "postgresql.parameters.work_mem".</summary>
    public static IEnumerable<string> Leaves(JsonObject patch, string path = "") =>
        patch.SelectMany(p => p.Value is JsonObject nested ? Leaves(nested, path + p.Key + ".") : [path + p.Key]);

    /// <param name="path">Of <see cref="Leaves"/>; the last part may hold dots, as names of extensions' parameters do.</param>
    public static string? At(JsonObject configuration, string path)
    {
        if (configuration.TryGetPropertyValue(path, out JsonNode? value))
            return Text(value);
        return path.Split('.', 2) is [var first, var rest] && configuration[first] is JsonObject nested ? At(nested, rest) : null;
    }

    // "100" and 100, "on" and true mean the same to Patroni.
    private static bool Same(JsonNode? left, JsonNode? right) =>
        left is JsonArray || right is JsonArray
            ? JsonNode.DeepEquals(left, right)
            : string.Equals(Text(left), Text(right), StringComparison.Ordinal);

    private static string? Text(JsonNode? node) =>
        node?.GetValueKind() switch
        {
            null or JsonValueKind.Null => null,
            JsonValueKind.True => "on",
            JsonValueKind.False => "off",
            JsonValueKind.Object or JsonValueKind.Array => node.ToJsonString(),
            _ => node.ToString(),
        };
}
