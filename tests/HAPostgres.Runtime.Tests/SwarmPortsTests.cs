using System.Net;
using System.Net.Sockets;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class SwarmPortsTests
{
    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData("240.0.0.1", false)]
    [InlineData("2001:db8::1", false)]
    [InlineData("0.0.0.0", false)]
    [InlineData("", false)]
    public void Only_an_address_of_this_machine_is_local(string address, bool local) =>
        Assert.Equal(local, new SocketTransport().IsLocal(address));

    /// <summary>127.0.0.2 belongs to this machine, but no interface lists it.</summary>
    [Fact]
    public async Task A_swarm_host_is_recognized_without_the_list_of_interfaces()
    {
        using TcpListener etcd = new(IPAddress.Parse("127.0.0.2"), 0);
        etcd.Start();
        SwarmNode node = SwarmNode.From(new() { ID = "a", Version = new() }) with { Address = "127.0.0.2", Ready = true };
        int port = ((IPEndPoint)etcd.LocalEndpoint).Port;

        Assert.Empty(await SwarmPorts.LookAsync(new SocketTransport(), [node], port, TestContext.Current.CancellationToken));
    }
}
