using System.Net;
using System.Net.Sockets;

namespace HAPostgres.Containers;

/// <summary>A bridge network that replaces an overlay network. Its subnet is in the benchmarking range of RFC 2544.</summary>
internal sealed class Bridge : IDisposable
{
    private const int PerSandbox = 4;

    private readonly UdpClient _dns = new(AddressFamily.InterNetwork);
    private readonly string _prefix;
    private int _lastAddress = 1;

    public Bridge(Sandbox sandbox, int index, bool isInternal)
    {
        Name = $"{sandbox.Name}-{index}";
        _prefix = $"198.19.{((sandbox.Id * PerSandbox) + index) % 256}";
        Created = CreateAsync(isInternal);
    }

    public string Name { get; }

    public string Gateway => $"{_prefix}.1";

    public Task Created { get; }

    /// <summary>Unlike Swarm, a bridge would immediately give a stopped member's address to another container.</summary>
    public string NextAddress() => $"{_prefix}.{Interlocked.Increment(ref _lastAddress)}";

    public void Dispose() => _dns.Dispose();

    private async Task CreateAsync(bool isInternal)
    {
        string[] addresses = [$"--subnet={_prefix}.0/24", $"--gateway={Gateway}", $"--ip-range={_prefix}.128/25"];
        await Sandbox.DockerAsync(["network", "create", $"--internal={isInternal}", .. addresses, Name]);
        _dns.Client.Bind(new IPEndPoint(IPAddress.Parse(Gateway), 53));
        _ = RejectQueriesAsync();
    }

    /// <summary>Docker forwards queries for the names of stopped containers. They would time out without this NXDOMAIN response.</summary>
    private async Task RejectQueriesAsync()
    {
        while (true)
        {
            UdpReceiveResult query = await _dns.ReceiveAsync();
            (query.Buffer[2], query.Buffer[3]) = (0x81, 0x83);
            await _dns.SendAsync(query.Buffer, query.RemoteEndPoint);
        }
    }
}
