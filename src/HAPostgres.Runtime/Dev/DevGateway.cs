using System.Net;
using System.Net.Sockets;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Dev;

/// <summary>A container that publishes the cluster's ports on loopback. A Swarm service can publish only on all addresses.</summary>
internal sealed class DevGateway(IDockerClient api, ClusterTopology topology)
{
    private const string Label = "hapostgres.dev.gateway";

    private (int Published, string Service, int Port)[] Routes =>
        [
            (topology.PgBouncer.Port, ServiceNames.PgBouncer, ContainerPorts.Pool),
            (topology.HAProxy.PrimaryPort, ServiceNames.HAProxy, ContainerPorts.Primary),
            (topology.HAProxy.ReplicasPort, ServiceNames.HAProxy, ContainerPorts.Replicas),
            (topology.HAProxy.StatsPort, ServiceNames.HAProxy, ContainerPorts.Stats),
        ];

    public async Task CheckPortsAsync(CancellationToken cancel)
    {
        foreach (int port in Unpublished(await FindAsync(cancel)))
        {
            try
            {
                using TcpListener listener = new(IPAddress.Loopback, port);
                listener.Start();
            }
            catch (SocketException e)
            {
                throw DeployException.PreconditionMissing(
                    $"{topology.Name} cannot use port {port} on 127.0.0.1: {e.Message}. Nothing was changed.",
                    "Stop the program that uses the port, or select four other consecutive ports with 'dev up --port FIRST'."
                );
            }
        }
    }

    /// <summary>Keeps a running gateway that has the right ports, so that its connections stay open.</summary>
    public async Task StartAsync(CancellationToken cancel)
    {
        if (await FindAsync(cancel) is { State: "running" } running && !Unpublished(running).Any())
            return;
        await RemoveAsync(cancel);
        CreateContainerParameters container = new()
        {
            Name = $"{topology.Name}-gateway",
            Image = topology.HAProxy.Image,
            Entrypoint = ["bash", "-c", EmbeddedFile.Read("gateway.sh"), "gateway"],
            Cmd = [.. Routes.Select(r => $"{r.Service}.{topology.Domain}:{r.Port}")],
            Labels = new Dictionary<string, string> { [Label] = topology.Name },
            StopSignal = "SIGTERM",
            ExposedPorts = Routes.ToDictionary(static r => $"{r.Port}/tcp", static _ => default(EmptyStruct)),
            HostConfig = new()
            {
                NetworkMode = topology.Networks.Application,
                PortBindings = Routes.ToDictionary(
                    static r => $"{r.Port}/tcp",
                    static IList<PortBinding> (r) => [new() { HostIP = "127.0.0.1", HostPort = $"{r.Published}" }]
                ),
                RestartPolicy = new() { Name = RestartPolicyKind.UnlessStopped },
                CapDrop = ["ALL"],
                ReadonlyRootfs = true,
                Tmpfs = new Dictionary<string, string> { ["/tmp"] = "size=1m" },
                Memory = topology.HAProxy.Resources.MemoryLimit.Bytes,
            },
        };
        // The engine completes these requests even if the caller is gone.
        CreateContainerResponse created = await api.Containers.CreateContainerAsync(container, CancellationToken.None);
        await api.Containers.StartContainerAsync(created.ID, new(), CancellationToken.None);
    }

    public async Task RemoveAsync(CancellationToken cancel)
    {
        if (await FindAsync(cancel) is { } container)
            await api.Containers.RemoveContainerAsync(container.ID, new() { Force = true }, cancel);
    }

    private IEnumerable<int> Unpublished(ContainerListResponse? gateway) =>
        Routes.Select(static r => r.Published).Where(port => gateway?.Ports?.Any(p => p.PublicPort == port) != true);

    private async Task<ContainerListResponse?> FindAsync(CancellationToken cancel) =>
        (
            await api.Containers.ListContainersAsync(
                new() { All = true, Filters = Filters.Of("label", $"{Label}={topology.Name}") },
                cancel
            )
        ).FirstOrDefault();
}
