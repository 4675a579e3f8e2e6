using Docker.DotNet;
using HAPostgres.Runtime.Ssh;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Runs alone, because it puts an ssh on the PATH that reads the test's configuration instead of the user's.</summary>
[Trait("Category", "LocalServer")]
[CollectionDefinition(nameof(SshConfigurationTests), DisableParallelization = true)]
[Collection(nameof(SshConfigurationTests))]
public sealed class SshConfigurationTests : IDisposable
{
    private readonly SshServer _server = new($"MaxStartups {2 * SshLogin.Limit}");
    private readonly Dictionary<string, string?> _environment = [];

    public SshConfigurationTests()
    {
        File.WriteAllText(_server.PathOf("ssh"), $"#!/bin/sh\nexec /usr/bin/ssh -F {_server.PathOf("config")} \"$@\"\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_server.PathOf("ssh"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        File.Copy(_server.PathOf("key"), _server.PathOf("my key"));
        File.WriteAllText(_server.PathOf(".bashrc"), "echo Welcome\n");
        Set("PATH", $"{_server.PathOf("")}:{Environment.GetEnvironmentVariable("PATH")}");
        Set("DOCKER_HOST", $"unix://{_server.PathOf("no-local-engine")}");
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Manager => $"ssh://manager{_server.PathOf("docker.sock")}";

    private ImageEngines Engines => new(new LocalPrograms(), Manager, "manager");

    public void Dispose()
    {
        foreach ((string name, string? value) in _environment)
            Environment.SetEnvironmentVariable(name, value);
        _server.Dispose();
    }

    [LongTheory]
    [InlineData("")]
    [InlineData("RemoteCommand exec bash\nRequestTTY force\nPermitLocalCommand yes\nLocalCommand echo connected")]
    [InlineData("ControlMaster auto\nHost manager\nProxyJump outer,inner")]
    public async Task An_alias_reaches_the_other_nodes_and_the_build_engine(string settings)
    {
        Configure(settings);

        foreach (ImageEngine engine in (ImageEngine[])[await NodeAsync(), await Engines.BuilderAsync(Cancel)])
            Assert.Equal([SshServer.NodeId], await IdentifyAsync(engine));
    }

    [Fact]
    public async Task The_entry_of_a_node_takes_precedence_over_the_alias()
    {
        using SshServer other = new();
        Configure($"Host 127.0.0.1\nPort {other.Port}\nInclude {other.PathOf("ssh_config")}");

        ImageEngine node = await NodeAsync();
        other.Stop();

        await Assert.ThrowsAsync<DeployException>(() => IdentifyAsync(node));
    }

    [LongTheory]
    [InlineData("no", "no", "none")]
    [InlineData("yes", "no", "none")]
    [InlineData("ask", "no", "none")]
    [InlineData("autoask", "60", "none")]
    [InlineData("auto", "no", "none")]
    [InlineData("auto", "no", "outer,inner")]
    [InlineData("auto", "60", "none")]
    [InlineData("auto", "60", "outer")]
    public async Task A_connection_outlives_an_earlier_one(string master, string persist, string jump)
    {
        Configure($"ControlMaster {master}\nControlPersist {persist}\nHost manager\nProxyJump {jump}");
        SshHost host = SshHost.Parse(Manager);
        await using SshConnection first = await SshConnection.OpenAsync(host, [], Cancel, Cancel);
        await using SshConnection second = await SshConnection.OpenAsync(host, [], Cancel, Cancel);

        Assert.Equal((master, persist) == ("auto", "60"), Directory.GetFiles(_server.PathOf(""), "master-*").Length > 0);
        int both = _server.Connections;
        await first.DisposeAsync();
        while (_server.Connections >= both)
            await Task.Delay(20, Cancel);

        await second.WriteAsync("GET /_ping HTTP/1.1\r\n\r\n"u8.ToArray(), Cancel);
        Assert.True(await SshLogin.SkipPastAsync(second, "200 OK", Cancel));
    }

    [LongFact]
    public async Task Requests_builds_and_jumps_share_the_login_limit()
    {
        Configure("");
        ImageEngine[] engines = [await NodeAsync(), await Engines.BuilderAsync(Cancel)];
        using IDockerClient api = EngineEndpoint.Open(Manager).Api;
        // Each login stays unauthenticated for a while, so that the server counts them together.
        Configure("KnownHostsCommand /bin/sleep 0.1");

        Task requests = Task.WhenAll(Enumerable.Range(0, 6).Select(_ => api.System.PingAsync(Cancel)));
        string[][] answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(i => IdentifyAsync(engines[i % 2])));

        await requests;
        Assert.All(answers, static answer => Assert.Equal([SshServer.NodeId], answer));
    }

    [Fact]
    public async Task A_failed_login_of_the_docker_command_is_reported()
    {
        Configure("");
        File.Delete(_server.PathOf("known_hosts"));

        DeployException failure = await Assert.ThrowsAsync<DeployException>(() => Engines.BuilderAsync(Cancel));

        Assert.Contains("Host key verification failed", failure.Message, StringComparison.Ordinal);
    }

    private static Task<string[]> IdentifyAsync(ImageEngine engine) =>
        engine.DockerAsync(["info", "--format", "{{.Swarm.NodeID}}"], Cancel);

    private async Task<ImageEngine> NodeAsync()
    {
        SwarmNode node = SwarmNode.From(
            new()
            {
                ID = SshServer.NodeId,
                Description = new() { Hostname = "localhost" },
                Status = new() { Addr = "127.0.0.1" },
            }
        );
        return (await Engines.OfAsync(node, Cancel)).Need("The node", "");
    }

    /// <summary>Only the aliases have the user, port and key that the server accepts.</summary>
    private void Configure(string settings) =>
        File.WriteAllText(
            _server.PathOf("config"),
            $"""
            {settings}
            Host manager outer inner
              HostName 127.0.0.1
              User {Environment.UserName}
              Port {_server.Port}
              IdentityFile "{_server.PathOf("my key")}"
              UserKnownHostsFile {_server.PathOf("known_hosts")}
            Host *
              User other
              Port {TestPorts.Reserve()}
              IdentityAgent none
              ControlPath {_server.PathOf("master-%n")}
            """
        );

    private void Set(string name, string value)
    {
        _environment[name] = Environment.GetEnvironmentVariable(name);
        Environment.SetEnvironmentVariable(name, value);
    }
}
