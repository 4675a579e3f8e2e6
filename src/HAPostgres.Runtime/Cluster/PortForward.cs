using System.Net;
using System.Net.Sockets;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Ssh;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>
/// Makes the cluster's ports reachable from this machine. An unpublished port is relayed by a container on the manager, with one process
/// per connection. If the manager is reached over SSH, published ports are tunneled through it.
/// </summary>
internal sealed class PortForward(CommandContext context) : IDisposable
{
    private const string Label = "hapostgres.forward";

    // Whichever side ends first ends the other.
    private const string Relay = """
        exec 3<>"/dev/tcp/$0/$1" 4<&0 || exit 1
        cat <&4 >&3 & cat <&3 &
        wait -n
        kill %1 %2 2>/dev/null
        """;

    private readonly CancellationTokenSource _end = new();
    private readonly Dictionary<(string Address, int Port), TcpListener> _listeners = [];
    private readonly SemaphoreSlim _lock = new(1);
    private readonly List<SshTunnel> _tunnels = [];
    private Relayer? _relayer;

    private ClusterTopology Topology => context.Topology;

    /// <param name="address">Of a host.</param>
    /// <param name="port">As the manifest has it.</param>
    /// <returns>The same address and port, or a loopback port that is forwarded to them.</returns>
    /// <exception cref="DeployException">The manager cannot forward the port.</exception>
    public async Task<(string Address, int Port)> ToAsync(string address, int port, CancellationToken cancel)
    {
        if (Topology.IsDevelopment)
            return ("127.0.0.1", port);
        if (Unpublished(port) is not var (service, inside))
            return SshHost.HasScheme(context.Swarm.Endpoint)
                ? ("127.0.0.1", await TunnelAsync(new(address, port), cancel))
                : (address, port);
        await _lock.WaitAsync(cancel);
        try
        {
            _relayer ??= await Relayer.StartAsync(context, cancel);
            if (!_listeners.TryGetValue((address, port), out TcpListener? listener))
            {
                listener = new TcpListener(IPAddress.Loopback, 0);
                listener.Start();
                _listeners[(address, port)] = listener;
                _ = ServeAsync(listener, address, $"{Topology.Name}_{service}", inside);
            }
            return ("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>The source address of the connections to published ports; null if it is unknown.</summary>
    public string? Source(IReadOnlyList<SwarmNode> nodes) =>
        SshHost.HasScheme(context.Swarm.Endpoint)
            ? nodes.FirstOrDefault(n => n.Id == context.Swarm.NodeId)?.Address
            : nodes.Select(n => context.Swarm.Transport.SourceFor(n.Address)).FirstOrDefault();

    public void Dispose()
    {
        if (_end.IsCancellationRequested)
            return;
        _end.Cancel();
        foreach (TcpListener listener in _listeners.Values)
            listener.Dispose();
        foreach (SshTunnel tunnel in _tunnels)
            tunnel.Dispose();
        _relayer?.Dispose();
        _end.Dispose();
        _lock.Dispose();
    }

    private async Task<int> TunnelAsync(DnsEndPoint target, CancellationToken cancel)
    {
        await _lock.WaitAsync(cancel);
        try
        {
            if (_tunnels.Select(t => t.PortOf(target)).FirstOrDefault(static p => p is not null) is { } open)
                return open;
            HAProxyTopology proxy = Topology.HAProxy;
            int[] ports = [Topology.PgBouncer.Port, proxy.PrimaryPort, proxy.ReplicasPort, proxy.StatsPort];
            IReadOnlyList<SwarmNode> nodes = await context.ReadyNodesAsync(ServiceNames.HAProxy, cancel);
            DnsEndPoint[] targets = [target, .. nodes.SelectMany(n => ports.Select(p => new DnsEndPoint(n.Address, p)))];
            SshHost manager = SshHost.Parse(context.Swarm.Endpoint) with { Scale = context.Swarm.Scale };
            _tunnels.Add(
                await context.Swarm.Retries.SendAsync(() => SshTunnel.OpenAsync(manager, targets, WarnProhibited, cancel), cancel)
            );
            return _tunnels[^1].PortOf(target) ?? throw manager.Failure("the tunnel closed");
        }
        finally
        {
            _lock.Release();
        }
    }

    private void WarnProhibited() =>
        context.Report.Warn(
            "ssh",
            $"{context.Swarm.Endpoint} prohibits port forwarding, so the cluster's ports are unreachable. Set 'AllowTcpForwarding local' "
                + "in its sshd_config, and check PermitOpen and the options of your key in authorized_keys"
        );

    private (string Service, int Port)? Unpublished(int port) =>
        Topology.PgBouncer.Unpublished && port == Topology.PgBouncer.Port ? (ServiceNames.PgBouncer, ContainerPorts.Pool)
        : !Topology.HAProxy.Unpublished ? null
        : port == Topology.HAProxy.PrimaryPort ? (ServiceNames.HAProxy, ContainerPorts.Primary)
        : port == Topology.HAProxy.ReplicasPort ? (ServiceNames.HAProxy, ContainerPorts.Replicas)
        : null;

    private async Task ServeAsync(TcpListener listener, string host, string service, int port)
    {
        CancellationToken end = _end.Token;
        try
        {
            while (true)
                _ = RelayAsync(await listener.AcceptTcpClientAsync(end), host, service, port, end);
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The session ends.
        }
    }

    // A client whose connection breaks is told so by its socket, as by any port.
    private async Task RelayAsync(TcpClient client, string host, string service, int port, CancellationToken end)
    {
        using TcpClient owned = client;
        try
        {
            if (await FindAsync(host, service, end) is not { } container)
                return;
            using MultiplexedStream remote = await _relayer!.ConnectAsync(Relay, container, port, end);
            NetworkStream local = client.GetStream();
            await await Task.WhenAny(SendAsync(local, remote, end), ReceiveAsync(remote, local, end));
        }
        catch (Exception e)
            when (e is IOException or OperationCanceledException or DockerApiException or HttpRequestException or SocketException)
        {
            // As above.
        }
    }

    /// <returns>The address on the application network of the container that serves there now; null where there is none.</returns>
    private async Task<string?> FindAsync(string host, string service, CancellationToken cancel)
    {
        string? node = (await context.Swarm.NodesAsync(cancel)).FirstOrDefault(n => n.Address == host)?.Id;
        SwarmService? found = (await context.Swarm.ServicesAsync(Topology.Name, cancel)).FirstOrDefault(s => s.Spec!.Name == service);
        if (found is null)
            return null;
        TaskResponse? task = (await context.Swarm.TasksAsync(found.ID!, cancel)).FirstOrDefault(t =>
            t.NodeID == node && t.Status?.State == TaskState.Running
        );
        return task
            ?.NetworksAttachments?.FirstOrDefault(a => a.Network?.Spec?.Name == Topology.Networks.Application)
            ?.Addresses?.FirstOrDefault()
            ?.Split('/')[0];
    }

    private static async Task SendAsync(NetworkStream local, MultiplexedStream remote, CancellationToken end)
    {
        byte[] buffer = new byte[81920];
        while (await local.ReadAsync(buffer, end) is > 0 and var count)
            await remote.WriteAsync(buffer, 0, count, end);
    }

    private static async Task ReceiveAsync(MultiplexedStream remote, NetworkStream local, CancellationToken end)
    {
        byte[] buffer = new byte[81920];
        while (await remote.ReadOutputAsync(buffer, 0, buffer.Length, end) is { EOF: false } read)
        {
            if (read.Target == MultiplexedStream.TargetStream.StandardOut)
                await local.WriteAsync(buffer.AsMemory(0, read.Count), end);
        }
    }

    /// <summary>The container on the manager. It reads from this program, and ends with it, however that ends.</summary>
    private sealed class Relayer(IDockerClient engine, string id, MultiplexedStream life) : IDisposable
    {
        public static async Task<Relayer> StartAsync(CommandContext context, CancellationToken cancel)
        {
            IDockerClient engine = context.Swarm.Api;
            ClusterTopology topology = context.Topology;
            string?[] images =
            [
                topology.PgBouncer.Image,
                topology.HAProxy.Image,
                topology.Patroni.Image,
                await RunningImage.OfAsync(context, ServiceKind.Pooler, cancel),
            ];
            string image = await ImageAsync(engine, [.. images.OfType<string>()], cancel)
                ?? throw DeployException.PreconditionMissing(
                    $"No host publishes this port of {topology.Name}. The port cannot be forwarded, because manager "
                        + $"{context.Swarm.Endpoint} has none of the cluster's images.",
                    "Use --host to connect to a manager that runs a service of the cluster."
                );
            CreateContainerResponse made = await engine.Containers.CreateContainerAsync(
                new CreateContainerParameters
                {
                    Image = image,
                    Entrypoint = ["cat"],
                    OpenStdin = true,
                    StdinOnce = true,
                    AttachStdin = true,
                    Labels = new Dictionary<string, string> { [Label] = topology.Name },
                    HostConfig = new HostConfig
                    {
                        AutoRemove = true,
                        NetworkMode = topology.Networks.Application,
                        CapDrop = ["ALL"],
                        ReadonlyRootfs = true,
                    },
                },
                cancel
            );
            MultiplexedStream life = await engine.Containers.AttachContainerAsync(
                made.ID,
                new ContainerAttachParameters { Stdin = true, Stream = true },
                cancel
            );
            await engine.Containers.StartContainerAsync(made.ID, new ContainerStartParameters(), cancel);
            return new Relayer(engine, made.ID, life);
        }

        public async Task<MultiplexedStream> ConnectAsync(string script, string address, int port, CancellationToken cancel)
        {
            ContainerExecCreateResponse process = await engine.Exec.CreateContainerExecAsync(
                id,
                new ContainerExecCreateParameters
                {
                    AttachStdin = true,
                    AttachStdout = true,
                    AttachStderr = true,
                    Cmd = ["bash", "-c", script, address, $"{port}"],
                },
                cancel
            );
            return await engine.Exec.StartContainerExecAsync(process.ID, new ContainerExecStartParameters(), cancel);
        }

        public void Dispose() => life.Dispose();

        private static async Task<string?> ImageAsync(IDockerClient engine, string[] images, CancellationToken cancel)
        {
            foreach (string image in images)
            {
                try
                {
                    await engine.Images.InspectImageAsync(image, cancel);
                    return image;
                }
                catch (DockerImageNotFoundException)
                {
                    // The next one.
                }
            }
            return null;
        }
    }
}
