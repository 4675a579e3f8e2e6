using System.Text.Json;
using System.Text.Json.Nodes;

namespace HAPostgres.Cluster;

/// <summary>The manifest that <c>dotnet new hapg</c> creates, with the one line that the tutorial adds for the lab.</summary>
internal static class TemplateManifest
{
    public static string[] Hosts { get; } = ["node1", "node2", "node3"];

    public static JsonNode Create()
    {
        string text = File.ReadAllText(Path.Combine(Repository.Root, "src", "HAPostgres.Templates", "deployment", "cluster.hapg.json"))
            .Replace("CLUSTER_NAME", "orders", StringComparison.Ordinal)
            .Replace("DATABASE_NAME", "shop", StringComparison.Ordinal)
            .Replace("BACKUP_HOST", Hosts[^1], StringComparison.Ordinal);
        JsonNode manifest = JsonNode.Parse(text, documentOptions: new() { CommentHandling = JsonCommentHandling.Skip })!;
        string host = manifest["hosts"]![0]!.ToJsonString();
        manifest["hosts"] = new JsonArray([
            .. Hosts.Select(name => JsonNode.Parse(host.Replace("HOST_LIST", name, StringComparison.Ordinal))),
        ]);
        manifest["haproxy"] = new JsonObject { ["maxConnections"] = 2000 };
        return manifest;
    }
}
