using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Resolving;

namespace HAPostgres.Runtime.Swarm;

/// <summary>
/// Credentials of image registries, from where <c>docker login</c> keeps them: the file config.json of the docker CLI, or the credential
/// helper that it names. The nodes of a swarm pull with the credentials that come with the service.
/// </summary>
internal static class RegistryCredentials
{
    /// <summary>The name under which the docker CLI keeps Docker Hub.</summary>
    private const string Hub = "https://index.docker.io/v1/";

    private static readonly TimeSpan s_helperLimit = TimeSpan.FromSeconds(30);

    /// <returns>
    /// Null if the user has not logged in to the image's registry. Empty credentials for an unpublished image: unlike null, they replace
    /// the credentials that a service already has.
    /// </returns>
    /// <exception cref="DeployException">The file or the helper is broken.</exception>
    public static async Task<AuthConfig?> OfAsync(string image, string directory, CancellationToken cancel)
    {
        if (OwnImages.IsUnpublished(image))
            return new AuthConfig();
        string file = Path.Combine(directory, "config.json");
        if (!File.Exists(file) || Parse(file) is not { } config)
            return null;
        string registry = RegistryOf(image);
        if (Helper(config, registry) is { } helper)
            return await AskHelperAsync(helper, registry, cancel);
        return (config["auths"] as JsonObject)?[registry] is JsonObject entry ? Read(entry, registry, file) : null;
    }

    /// <summary>
    /// For the engine's header X-Registry-Auth: base64 with the alphabet for addresses, and with its padding, without which the engine
    /// takes it for no credentials at all.
    /// </summary>
    public static string Header(AuthConfig credentials) =>
        Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(credentials)).Replace('+', '-').Replace('/', '_');

    /// <summary>The host before the first slash, if it is one: the rule of Docker's reference grammar.</summary>
    internal static string RegistryOf(string image) =>
        image.Split('/') is [var host, _, ..]
        && (host.Contains('.', StringComparison.Ordinal) || host.Contains(':', StringComparison.Ordinal) || host == "localhost")
            ? host is "docker.io" or "index.docker.io"
                ? Hub
                : host
            : Hub;

    private static string? Helper(JsonObject config, string registry) =>
        ((config["credHelpers"] as JsonObject)?[registry] ?? config["credsStore"])?.ToString() is { Length: > 0 } name ? name : null;

    private static AuthConfig? Read(JsonObject entry, string registry, string file)
    {
        string? token = entry["identitytoken"]?.ToString();
        if (entry["auth"]?.ToString() is not { Length: > 0 } encoded)
            return token is { Length: > 0 } ? new AuthConfig { IdentityToken = token, ServerAddress = registry } : null;
        byte[] bytes = new byte[encoded.Length];
        if (
            !Convert.TryFromBase64String(encoded, bytes, out int length)
            || Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2) is not [var user, var password]
        )
            throw DeployException.PreconditionMissing(
                $"The credentials for {registry} in {file} cannot be read.",
                $"Run 'docker login {registry}' again."
            );
        return new AuthConfig
        {
            Username = user,
            Password = password.TrimEnd('\0'),
            IdentityToken = token ?? "",
            ServerAddress = registry,
        };
    }

    private static JsonObject? Parse(string file)
    {
        try
        {
            return JsonNode.Parse(File.ReadAllText(file)) as JsonObject;
        }
        catch (JsonException e)
        {
            throw DeployException.BadUsage(
                $"{file} is not valid JSON: {e.Message}",
                "Fix the file, or set DOCKER_CONFIG to another directory."
            );
        }
    }

    // The protocol of docker/docker-credential-helpers: the server on standard input, JSON on standard output.
    private static async Task<AuthConfig?> AskHelperAsync(string name, string registry, CancellationToken cancel)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_helperLimit);
        ProcessStartInfo start = new($"docker-credential-{name}", "get")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            using Process helper = Process.Start(start)!;
            await using CancellationTokenRegistration stop = limit.Token.Register(helper.Kill);
            await helper.StandardInput.WriteLineAsync(registry);
            helper.StandardInput.Close();
            (string answer, string error) = await helper.ReadAllTextAsync(limit.Token);
            await helper.WaitForExitAsync(limit.Token);
            string said = answer + error;
            if (helper.ExitCode != 0 && said.Contains("credentials not found", StringComparison.OrdinalIgnoreCase))
                return null;
            if (helper.ExitCode == 0 && JsonNode.Parse(answer) is JsonObject found)
                return Found(found, registry);
            throw Broken(name, registry, said.Trim());
        }
        catch (Exception e)
            when (!cancel.IsCancellationRequested
                && e is System.ComponentModel.Win32Exception or JsonException or IOException or OperationCanceledException
            )
        {
            throw Broken(name, registry, e.Message);
        }
    }

    // The user <token> says that the secret is an identity token.
    private static AuthConfig Found(JsonObject found, string registry) =>
        found["Username"]?.ToString() == "<token>"
            ? new AuthConfig { IdentityToken = found["Secret"]?.ToString() ?? "", ServerAddress = registry }
            : new AuthConfig
            {
                Username = found["Username"]?.ToString() ?? "",
                Password = found["Secret"]?.ToString() ?? "",
                ServerAddress = registry,
            };

    private static DeployException Broken(string name, string registry, string reason) =>
        new(
            ExitCode.PreconditionMissing,
            $"The credential helper docker-credential-{name} did not return credentials for {registry}: {reason}",
            "Check that the helper is on the PATH and unlocked, or set DOCKER_CONFIG to an empty directory and run 'docker login' again."
        );
}
