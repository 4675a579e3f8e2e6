namespace HAPostgres.Cluster;

/// <summary>A client machine on the lab's network: a network namespace with a link that can be cut.</summary>
internal sealed class LabClient : IAsyncDisposable
{
    private readonly string _bridge;
    private readonly string _link;

    private LabClient(Lab lab, string name) => (_bridge, _link, Network) = (lab.NetworkOf("bridge"), name, lab.NetworkOf(name));

    /// <summary>The network namespace, as a file.</summary>
    public string Network { get; }

    public required string Address { get; init; }

    /// <param name="number">From 1 to 20. The addresses begin at .231, above those of <see cref="LabAddresses"/>.</param>
    public static async Task<LabClient> Add(Lab lab, int number)
    {
        LabClient client = new(lab, $"client{number}")
        {
            Address = $"{lab.ThisMachine[..lab.ThisMachine.LastIndexOf('.')]}.{230 + number}",
        };
        await File.WriteAllTextAsync(client.Network, "");
        await Run("unshare", $"--net={client.Network}", "true");
        await Ip(client._bridge, "link", "add", client._link, "type", "veth", "peer", "name", "eth0", "netns", client.Network);
        await Ip(client._bridge, "link", "set", client._link, "master", "br0", "up");
        await Ip(client.Network, "address", "add", $"{client.Address}/24", "dev", "eth0");
        await Ip(client.Network, "link", "set", "eth0", "up");
        return client;
    }

    /// <summary>Drops all further packets, so the hosts receive no FIN or RST.</summary>
    public Task Cut() => Ip(_bridge, "link", "set", _link, "down");

    public async ValueTask DisposeAsync()
    {
        await Ip(_bridge, "link", "delete", _link);
        await Run("umount", Network);
        File.Delete(Network);
    }

    private static Task Ip(string network, params string[] arguments) => Run("nsenter", [$"--net={network}", "ip", .. arguments]);

    private static async Task Run(string command, params string[] arguments) =>
        (await Shell.Run(command, arguments, TimeSpan.FromMinutes(1))).Succeeded();
}
