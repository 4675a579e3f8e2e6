using System.Net;
using System.Net.Sockets;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class TestPortsTests
{
    [Fact]
    public void A_reserved_port_is_unique_and_locked_but_accepts_a_listener()
    {
        int[] ports = [.. ParallelEnumerable.Range(0, 20).Select(static _ => TestPorts.Reserve())];
        using TcpListener listener = new(IPAddress.Loopback, ports[0]);
        listener.Start();

        Assert.Distinct(ports);
        Assert.Throws<SocketException>(() => new UdpClient(new IPEndPoint(IPAddress.Loopback, ports[1])));
    }
}
