using System.Globalization;
using System.Net;

namespace HAPostgres.Estimates;

/// <summary>The addresses of an IPv4 network.</summary>
/// <param name="Length">How many of the address's bits are the network's.</param>
internal readonly record struct Subnet(uint Address, int Length)
{
    /// <param name="text">In the form that the manifest's reader lets in, as in <c>172.28.1.0/24</c>.</param>
    public static Subnet Parse(string text)
    {
        string[] parts = text.Split('/');
        uint address = IPAddress.Parse(parts[0]).GetAddressBytes().Aggregate(0u, static (sum, part) => (sum << 8) | part);
        return new(address, int.Parse(parts[1], CultureInfo.InvariantCulture));
    }

    /// <returns>The network of one address; null if the host is not an IPv4 address.</returns>
    public static Subnet? OfAddress(string host) =>
        host.Count(static c => c == '.') == 3 && IPAddress.TryParse(host, out _) ? Parse($"{host}/32") : null;

    public long Size => 1L << (32 - Length);

    /// <summary>The same with the first of its addresses, as networks are written.</summary>
    public Subnet Network => this with { Address = Address & Mask };

    /// <summary>The length of the smallest network with so many addresses.</summary>
    public static int LongestFor(int addresses)
    {
        int length = 32;
        while (new Subnet(0, length).Size < addresses)
            length--;
        return length;
    }

    private uint Mask => uint.MaxValue << (32 - Length);

    public bool Overlaps(Subnet other) => ((Address ^ other.Address) & Mask & other.Mask) == 0;

    public override string ToString() =>
        FormattableString.Invariant($"{Address >> 24}.{(Address >> 16) & 255}.{(Address >> 8) & 255}.{Address & 255}/{Length}");
}
