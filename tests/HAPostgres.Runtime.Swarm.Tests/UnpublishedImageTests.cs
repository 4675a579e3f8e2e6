using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>An engine whose mirror of Docker Hub is a mock. Like a firewall that drops packets, it never answers a pull.</summary>
[Collection(EmptySwarm.Collection)]
public sealed class UnpublishedImageTests(EmptySwarm empty)
{
    private const string Host = "node2";

    private readonly ConcurrentQueue<string> _requests = new();

    private Lab Lab => empty.Swarm.Lab;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task No_job_asks_the_public_registry_for_an_image_of_the_product()
    {
        using HttpListener mirror = new();
        string address = $"http://{Lab.ThisMachine}:{TestPorts.Reserve()}/";
        mirror.Prefixes.Add(address);
        mirror.Start();
        _ = RecordAsync(mirror);
        await SetMirrorsAsync($"\"{address}\"");
        try
        {
            await CheckThatPullsReachTheMirrorAsync();
            await RunJobsAsync();

            // The host has an image only under the name that earlier releases used.
            string proxy = empty.Swarm.Topology.HAProxy.Image;
            string unqualified = proxy[(proxy.IndexOf('/', StringComparison.Ordinal) + 1)..];
            (await Lab.Docker(Host, "tag", proxy, unqualified)).Succeeded();
            (await Lab.Docker(Host, "image", "rm", proxy)).Succeeded();
            (await empty.Swarm.Deploy("setup", "--yes")).Succeeded();
            (await Lab.Docker(Host, "image", "inspect", proxy)).Succeeded();
            (await Lab.Docker(Host, "image", "rm", unqualified)).Succeeded();

            Assert.DoesNotContain(_requests, static r => r.Contains("hapostgres", StringComparison.Ordinal));
        }
        finally
        {
            await SetMirrorsAsync("");
            await Lab.Load(empty.Swarm.Images);
        }
    }

    private async Task RunJobsAsync()
    {
        const string Earlier = "hapostgres/patroni:earlier";
        string image = empty.Swarm.Topology.Patroni.Image;
        foreach (string host in new[] { "node1", Host })
            (await Lab.Docker(host, "tag", image, Earlier)).Succeeded();
        using SwarmClient swarm = await SwarmClient.ConnectAsync(Lab.EngineOf("node1"), Cancel);
        SwarmJobRunner runner = new(swarm, "images");
        SwarmJob job = new()
        {
            Purpose = "echo",
            Image = image,
            Script = "echo \"$TEXT\"",
            Environment = new Dictionary<string, string> { ["TEXT"] = "{{.Node.ID}} {{{" },
            NodeId = (await swarm.NodesAsync(Cancel)).Single(static n => n.Hostname == Host).Id,
        };

        Assert.Equal([job.Environment["TEXT"]], (await runner.RunAsync(job, Cancel)).Lines);
        SwarmJobResult earlier = await runner.RunAsync(job with { Image = Earlier }, Cancel);
        Assert.True(earlier.Succeeded, earlier.Error);
        SwarmJobResult missing = await runner.RunAsync(job with { Image = "127.0.0.1:1/hapostgres/patroni:missing" }, Cancel);
        Assert.True(TaskFailure.IsImageMissing(missing.Error), missing.Error);
    }

    /// <summary>The pull is cancelled while it waits for the mock, so the engine tries no other registry.</summary>
    private async Task CheckThatPullsReachTheMirrorAsync()
    {
        using Process pull = Process.Start("docker", ["--host", Lab.EngineOf(Host), "pull", "--quiet", "example/control:1"]);
        try
        {
            await LabCluster.Until(
                () => Task.FromResult(_requests.Any(static r => r.Contains("example/control", StringComparison.Ordinal))),
                "the engine does not use the mirror"
            );
        }
        finally
        {
            pull.Kill();
        }
    }

    private async Task SetMirrorsAsync(string mirrors)
    {
        string script = $$"""
            mkdir -p /etc/docker
            echo '{ "registry-mirrors": [{{mirrors}}] }' >/etc/docker/daemon.json
            kill -HUP "$(cat /run/docker.pid)"
            """;
        (await Lab.Exec(Host, "bash", "-ec", script)).Succeeded();
        await LabCluster.Until(
            async () =>
                (await Lab.Docker(Host, "info", "--format", "{{json .RegistryConfig.Mirrors}}")).Output.Contains(
                    Lab.ThisMachine,
                    StringComparison.Ordinal
                ) == (mirrors.Length > 0),
            "the engine has not reloaded its configuration"
        );
    }

    /// <summary>Answers only the version check, with which every pull begins.</summary>
    private async Task RecordAsync(HttpListener mirror)
    {
        while (mirror.IsListening)
        {
            HttpListenerContext request = await mirror.GetContextAsync();
            _requests.Enqueue(request.Request.RawUrl!);
            if (request.Request.RawUrl == "/v2/")
                request.Response.Close();
        }
    }
}
