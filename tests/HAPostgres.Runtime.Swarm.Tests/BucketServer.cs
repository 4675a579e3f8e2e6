namespace HAPostgres.Cluster;

/// <summary>An S3 server on this machine's address in the lab's network, as a container of the engine that builds images.</summary>
internal sealed class BucketServer(string address, Dictionary<string, string> engine, string container) : IAsyncDisposable
{
    private const string Image = "hapostgres/test-backup-servers";

    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(3);

    /// <summary>As a manifest names it. Where the path is not stated it is that of the cluster whose backups are there.</summary>
    public string Repository =>
        $$"""{ "s3": { "bucket": "backups", "endpoint": "{{address}}:9000", "pathStyle": true, "ownAuthority": true } }""";

    public static async Task<BucketServer> Start(string address)
    {
        string host = (await Shell.Run("build/engine.sh", ["status"], s_bound)).Succeeded().Output.Split(',')[0];
        Dictionary<string, string> engine = new() { ["DOCKER_HOST"] = host };
        string[] run = ["run", "--detach", "--network", "host", "--env", $"ADDRESS={address}", Image, $"IP:{address}"];
        string container = (await Shell.Run("docker", run, s_bound, engine)).Succeeded().Output.Trim();
        (
            await Shell.Run(
                "docker",
                ["exec", container, "sh", "-c", "until test -s /tmp/keys/ca.crt; do sleep 0.1; done"],
                s_bound,
                engine
            )
        ).Succeeded();
        return new BucketServer(address, engine, container);
    }

    /// <summary>As an operator would: into the secrets directory, beside what setup makes.</summary>
    /// <param name="secrets">The directory.</param>
    /// <param name="repository">The name of the service that uses them.</param>
    public async Task WriteCredentials(string secrets, string repository = "backup-s3")
    {
        string variable = repository.Replace('-', '_').ToUpperInvariant();
        Directory.CreateDirectory(Path.Combine(secrets, "tls"));
        await File.AppendAllTextAsync(
            Path.Combine(secrets, ".env"),
            $"HAPOSTGRES_{variable}_KEY=S3RVER\nHAPOSTGRES_{variable}_SECRET=S3RVER\n"
        );
        await File.WriteAllTextAsync(Path.Combine(secrets, "tls", $"{repository}-ca.crt"), await ReadCa());
    }

    public async Task<string> ReadCa() =>
        (await Shell.Run("docker", ["exec", container, "cat", "/tmp/keys/ca.crt"], s_bound, engine)).Succeeded().Output;

    public async ValueTask DisposeAsync() => await Shell.Run("docker", ["rm", "--force", container], s_bound, engine);
}
