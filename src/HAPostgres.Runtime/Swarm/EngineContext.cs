using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace HAPostgres.Runtime.Swarm;

/// <summary>The engine of a Docker context.</summary>
/// <param name="Certificates">The directory of ca.pem, cert.pem and key.pem, or null without TLS.</param>
internal sealed record EngineContext(string Host, string? Certificates)
{
    /// <summary>The directory of the docker CLI's own configuration.</summary>
    public static string ConfigDirectory =>
        Environment.GetEnvironmentVariable("DOCKER_CONFIG") is { Length: > 0 } stated
            ? stated
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".docker");

    /// <returns>The context that DOCKER_CONTEXT or the CLI's configuration selects, or null for the default.</returns>
    public static EngineContext? Current()
    {
        string home = ConfigDirectory;
        string? name = Environment.GetEnvironmentVariable("DOCKER_CONTEXT") is { Length: > 0 } variable
            ? variable
            : Text(Path.Combine(home, "config.json"), "currentContext");
        return name is null or "" or "default" ? null : Read(home, name);
    }

    internal static EngineContext Read(string home, string name)
    {
        string id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
        string certificates = Path.Combine(home, "contexts", "tls", id, "docker");
        return Text(Path.Combine(home, "contexts", "meta", id, "meta.json"), "Endpoints", "docker", "Host") is { } host
            ? new(host, Directory.Exists(certificates) ? certificates : null)
            : throw DeployException.BadUsage(
                $"The Docker context '{name}' does not exist in {home}.",
                "List the contexts with 'docker context ls', and select a context with DOCKER_CONTEXT or 'docker context use'. "
                    + "Alternatively, use --host."
            );
    }

    private static string? Text(string file, params string[] path)
    {
        if (!File.Exists(file))
            return null;
        try
        {
            JsonElement element = JsonElement.Parse(File.ReadAllText(file));
            foreach (string name in path)
            {
                if (element.ValueKind != JsonValueKind.Object || !element.TryGetProperty(name, out element))
                    return null;
            }
            return element.ValueKind == JsonValueKind.String ? element.GetString() : null;
        }
        catch (JsonException e)
        {
            throw DeployException.BadUsage(
                $"{file} is not valid JSON: {e.Message}",
                "Fix the file, or specify the Docker Engine with --host."
            );
        }
    }
}
