using System.Net;
using System.Net.Sockets;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Ssh;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

[Trait("Category", "LocalServer")]
public sealed class SshTests : IDisposable
{
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(3));

    private CancellationToken Cancel => _timeout.Token;

    public void Dispose() => _timeout.Dispose();

    [Theory]
    [InlineData("ssh://Db_1", "-- Db_1")]
    [InlineData("ssh://deploy@db1.example:2222/", "-l deploy -p 2222 -- db1.example")]
    [InlineData("ssh://me@corp.example@[::1]", "-l me@corp.example -- ::1")]
    public void An_address_becomes_arguments(string address, string arguments) =>
        Assert.Equal(arguments.Split(' '), SshHost.Parse(address).Login);

    [Theory]
    [InlineData("ssh://")]
    [InlineData("ssh://-V")]
    [InlineData("ssh://-V@host")]
    [InlineData("ssh://a$(b)")]
    [InlineData("ssh://host/a;b")]
    [InlineData("ssh://host\n")]
    [InlineData("ssh://host:65536")]
    [InlineData("ssh://user:hunter2@host")]
    public void Options_shell_syntax_and_passwords_are_rejected(string address)
    {
        DeployException failure = Assert.Throws<DeployException>(() => EngineEndpoint.Open(address));

        Assert.Contains("not a valid SSH address", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Concurrent_duplex_streams_respect_the_server_limits_and_end_with_the_client()
    {
        using SshServer server = new("MaxStartups 10\nMaxSessions 1");
        using (DockerClient client = EngineEndpoint.OverSsh(server.Host, []))
        {
            await Task.WhenAll(Enumerable.Range(0, 24).Select(i => EchoAsync(client, (byte)i)));
            Assert.True(server.Connections >= 24);
        }
        while (server.Connections > 0)
            await Task.Delay(50, Cancel);
    }

    [Fact]
    public async Task An_upload_that_is_rejected_early_reports_the_response()
    {
        using SshServer server = new();
        using DockerClient client = EngineEndpoint.OverSsh(server.Host, []);
        using MemoryStream archive = new(new byte[32 << 20]);

        DockerApiException failure = await Assert.ThrowsAsync<DockerApiException>(() =>
            client.Images.LoadImageAsync(new ImageLoadParameters(), archive, new Progress<JSONMessage>(), Cancel)
        );

        Assert.Equal("no space left", failure.ResponseBody);
    }

    [Theory]
    [InlineData("", "known_hosts", "Host key verification failed", "verify the fingerprint")]
    [InlineData("", "key.pub", "Permission denied (publickey)", "ssh-add")]
    [InlineData("", "docker.sock", "docker.sock", "Docker Engine is running")]
    [InlineData("ForceCommand PATH=/nonexistent; $SSH_ORIGINAL_COMMAND", null, "not found", "Install Docker")]
    [InlineData("ForceCommand echo connect: permission denied >&2; false", null, "permission denied", "docker group")]
    public async Task A_failed_login_has_a_reason_and_a_remedy(string setting, string? missing, string reason, string remedy)
    {
        using SshServer server = new(setting);
        if (missing is not null)
            File.Delete(server.PathOf(missing));
        using DockerClient client = EngineEndpoint.OverSsh(server.Host, []);

        DeployException failure = await Assert.ThrowsAsync<DeployException>(() => client.System.PingAsync(Cancel));

        Assert.Equal(ExitCode.EngineUnreachable, failure.ExitCode);
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
        Assert.Contains(remedy, failure.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_forced_command_that_waits_for_input_ends_without_an_answer()
    {
        using SshServer server = new("ForceCommand cat");

        Assert.Empty(await new LocalPrograms().RunAsync(new("ssh", [.. server.Host.Login, "docker", "info"]), Cancel));
    }

    [Fact]
    public async Task A_stopped_server_is_a_lost_connection_and_then_unreachable()
    {
        using SshServer server = new();
        using DockerClient connected = EngineEndpoint.OverSsh(server.Host, []);
        using DockerClient later = EngineEndpoint.OverSsh(server.Host, []);
        await connected.System.PingAsync(Cancel);

        server.Stop();

        await Assert.ThrowsAsync<HttpRequestException>(() => connected.System.PingAsync(Cancel));
        DeployException failure = await Assert.ThrowsAsync<DeployException>(() => later.System.PingAsync(Cancel));
        Assert.Contains("Connection refused", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_retried_request_logs_in_again_after_the_connection_drops()
    {
        using SshServer server = new();
        using SwarmClient swarm = new(EngineEndpoint.OverSsh(server.Host, []), "ssh", TimeProvider.System);
        await swarm.Api.System.PingAsync(Cancel);
        server.Stop();
        int attempts = 0;

        await swarm.Retries.DuringAsync(() => swarm.Retries.SendAsync(PingAsync, Cancel), null, Cancel);

        Assert.Equal(3, attempts);

        async Task<bool> PingAsync()
        {
            if (++attempts == 3)
                server.Restart();
            await swarm.Api.System.PingAsync(Cancel);
            return true;
        }
    }

    [Theory]
    [InlineData("local")]
    [InlineData("no")]
    public async Task A_tunnel_reaches_its_target_or_reports_the_policy(string policy)
    {
        using SshServer server = new($"AllowTcpForwarding {policy}");
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        DnsEndPoint target = new("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        TaskCompletionSource prohibited = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using SshTunnel tunnel = await SshTunnel.OpenAsync(server.Host, [target], prohibited.SetResult, Cancel);
        using TcpClient client = new();

        await client.ConnectAsync(IPAddress.Loopback, tunnel.PortOf(target)!.Value, Cancel);

        await await Task.WhenAny(prohibited.Task, listener.AcceptSocketAsync(Cancel).AsTask());
        Assert.Equal(policy == "no", prohibited.Task.IsCompleted);
    }

    [Fact]
    public async Task The_port_of_a_tunnel_is_reserved_during_the_login()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux lets ssh listen on a reserved port");
        using SshServer server = new();
        const string TakePort = """
            import os, re, socket, sys
            sys.tracebacklimit = 0
            port = re.search(r'-L127.0.0.1:(\d+)', open(f'/proc/{os.getppid()}/cmdline').read())[1]
            socket.socket().bind(('127.0.0.1', int(port)))
            """;
        await File.WriteAllTextAsync(server.PathOf("take.py"), TakePort, Cancel);
        await File.AppendAllTextAsync(server.PathOf("ssh_config"), $"ProxyCommand python3 {server.PathOf("take.py")}\n", Cancel);

        DeployException failure = await Assert.ThrowsAsync<DeployException>(() =>
            SshTunnel.OpenAsync(server.Host, [new("127.0.0.1", TestPorts.Reserve())], static () => { }, Cancel)
        );

        Assert.Contains("Address already in use", failure.Message, StringComparison.Ordinal);
    }

    // The stream is left open for the client to close.
    private async Task EchoAsync(DockerClient client, byte value)
    {
        MultiplexedStream stream = await client.Exec.StartContainerExecAsync("id", new ContainerExecStartParameters(), Cancel);
        byte[] received = new byte[1];
        Task reading = stream.ReadOutputAsync(received, 0, 1, Cancel);
        await stream.WriteAsync([1, 0, 0, 0, 0, 0, 0, 1, value], 0, 9, Cancel);
        await reading;
        Assert.Equal(value, received[0]);
    }
}
