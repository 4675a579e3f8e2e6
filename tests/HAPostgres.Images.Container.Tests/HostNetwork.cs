using static HAPostgres.Images.Tests.MemberContainers;

namespace HAPostgres.Images.Tests;

/// <summary>Hosts on an internal network whose links can be cut. Each host is the network namespace of an idle container.</summary>
internal sealed class HostNetwork(MemberContainers containers)
{
    /// <summary>A static ARP entry with an unused hardware address drops the packets silently. The image has no ip command.</summary>
    private const string Arp = """
        import fcntl, socket, struct, sys
        SIOCSARP, SIOCDARP, ARPHRD_ETHER, ATF_COM_PERM = 0x8955, 0x8953, 1, 6
        for address in sys.argv[2:]:
            entry = struct.pack('H2x4s8xH14si16x16s', socket.AF_INET, socket.inet_aton(address), ARPHRD_ETHER, b'\2', ATF_COM_PERM, b'eth0')
            fcntl.ioctl(socket.socket(), SIOCSARP if sys.argv[1] == 'cut' else SIOCDARP, entry)
        """;

    // In the benchmarking range of RFC 2544, above the subnets of the labs.
    private readonly string _prefix = $"198.18.{128 + (TestPorts.Reserve() % 128)}";
    private readonly Dictionary<int, string> _hosts = [];
    private string? _name;

    public string this[int host] => _hosts[host];

    public string Address(int host) => $"{_prefix}.{10 + host}";

    public async Task Add(int host, IEnumerable<string> options)
    {
        _name ??= await containers.Network($"{_prefix}.0/24");
        _hosts[host] = await containers.Start([
            $"--network={_name}",
            $"--ip={Address(host)}",
            "--cap-add=NET_ADMIN",
            .. options,
            "--entrypoint=sleep",
            PatroniImage,
            "infinity",
        ]);
    }

    /// <summary>Drops the packets between the host and each of the others, in both directions.</summary>
    public Task Cut(int host, params int[] others) => Change("cut", host, others);

    public Task Join(int host, params int[] others) => Change("join", host, others);

    private Task Change(string action, int host, int[] others) =>
        Task.WhenAll([Run(action, host, others), .. others.Select(other => Run(action, other, [host]))]);

    private async Task Run(string action, int host, int[] others)
    {
        string[] command = ["python3", "-S", "-c", Arp, action, .. others.Select(Address)];
        (int code, string output) = await ToolImage.Docker(["exec", "--user=0", this[host], .. command]);
        Assert.True(code == 0, output);
    }
}
