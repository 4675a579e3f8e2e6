using System.Diagnostics;
using HAPostgres.Cluster;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Images;

namespace HAPostgres.Load;

/// <summary>Times the copy of the example's images to three hosts over SSH. The lab must have no cluster.</summary>
internal static class ImageCopies
{
    /// <summary>The wrapper makes ssh use the benchmark's keys. The script prints the address of the build engine.</summary>
    private const string Prepare = """
        build/packages.sh --why "to copy images" openssh-client
        ssh-keygen -q -t ed25519 -N '' -f "$0/key"
        tests/lab/lab.sh ssh "$0/key.pub" >"$0/known_hosts"
        printf '%s\n' "IdentityFile $0/key" "UserKnownHostsFile $0/known_hosts" >"$0/config"
        printf '#!/bin/sh\nexec /usr/bin/ssh -F %s "$@"\n' "$0/config" >"$0/ssh"
        chmod +x "$0/ssh"
        build/engine.sh up
        """;

    public static async Task RunAsync(ExampleSwarm swarm)
    {
        string work = Directory.CreateTempSubdirectory("hapostgres-ssh-").FullName;
        string? path = Environment.GetEnvironmentVariable("PATH");
        try
        {
            ShellResult prepared = await Shell.Run("bash", ["-ec", Prepare, work], TimeSpan.FromMinutes(5), swarm.Lab.Environment);
            string address = prepared.Succeeded().Output.Split("DOCKER_HOST=")[^1].Split('\n')[0];
            Environment.SetEnvironmentVariable("PATH", $"{work}:{path}");
            ImageEngine builder = new(new LocalPrograms(), "this machine", line => new(line[0], ["--host", address, .. line[1..]]));
            ImageEngine[] hosts = await HostsAsync(swarm.Lab);
            Console.WriteLine("| Copy to three hosts over SSH | Time |\n|---|---|");

            await MeasureAsync("Four images, to empty hosts", builder, hosts, swarm.Images);
            await MeasureAsync("The PgBouncer image, to hosts that have the others", builder, hosts, [swarm.Topology.PgBouncer.Image]);
        }
        finally
        {
            Environment.SetEnvironmentVariable("PATH", path);
            Directory.Delete(work, recursive: true);
        }
    }

    private static async Task<ImageEngine[]> HostsAsync(Lab lab)
    {
        using SwarmClient manager = await SwarmClient.ConnectAsync(lab.EngineOf("node1"), CancellationToken.None);
        ImageEngines engines = new(new LocalPrograms(), $"ssh://deploy@{lab.AddressOf("node1")}", manager.NodeId);
        IReadOnlyList<SwarmNode> nodes = await manager.NodesAsync(CancellationToken.None);
        return await Task.WhenAll(nodes.Select(async n => (await engines.OfAsync(n, CancellationToken.None)).Need(n.Hostname, "")));
    }

    private static async Task MeasureAsync(string title, ImageEngine builder, ImageEngine[] hosts, string[] images)
    {
        await Task.WhenAll(hosts.Select(h => h.DockerAsync(["image", "rm", .. images], CancellationToken.None)));
        var targets = hosts.SelectMany(host => images.Select(image => (host, image))).ToLookup(static t => t.host, static t => t.image);
        Stopwatch clock = Stopwatch.StartNew();
        if (await new ImageCopy(builder, targets).RunAsync(CancellationToken.None) is [_, ..] failures)
            throw new InvalidOperationException(string.Join('\n', failures));
        Console.WriteLine($"| {title} | {clock.Elapsed.TotalSeconds:0} s |");
    }
}
