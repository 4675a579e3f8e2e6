using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The behavior that differs between Linux, macOS and Windows.</summary>
public sealed class PlatformTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("hapostgres-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("npipe:////./pipe/docker_engine")]
    [InlineData("npipe://./pipe/docker_engine")]
    [InlineData("npipe://localhost/pipe/docker_engine")]
    [InlineData(@"npipe://\\.\pipe\docker_engine")]
    public void A_pipe_has_one_spelling_for_docker_and_one_for_the_client(string address)
    {
        PipeAddress pipe = PipeAddress.TryParse(address)!;

        Assert.Equal(("npipe:////./pipe/docker_engine", "npipe://./pipe/docker_engine"), (pipe.ForDocker, pipe.ForClient.ToString()));
    }

    [Theory]
    [InlineData("npipe://")]
    [InlineData("npipe:////./docker_engine")]
    [InlineData("npipe:////./pipe/docker engine")]
    public void A_malformed_pipe_is_a_usage_error(string address) =>
        Assert.Contains(
            "not a valid",
            Assert.Throws<DeployException>(() => EngineEndpoint.Open(address)).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void A_secrets_directory_is_private_and_can_be_opened_in_a_file_manager()
    {
        SecretsDirectory secrets = SecretsDirectory.Find(Path.Combine(_root, "secrets"), "orders", Path.Combine(_root, "artifacts"), _ =>
            null
        );
        secrets.Open(new("orders", "swarm"));
        PrivateFile.CreateDirectory(secrets.TlsDirectory);
        PrivateFile.Write(secrets.EnvPath, "A=b\n");
        File.WriteAllText(Path.Combine(secrets.FullPath, ".DS_Store"), "");
        File.WriteAllText(Path.Combine(secrets.TlsDirectory, ".DS_Store"), "");

        secrets.Open(new("orders", "swarm"));

        Assert.Empty(SecretsUpkeep.Exposed(secrets.FullPath));
    }
}
