using Docker.DotNet.Models;
using HAPostgres.Estimates;

namespace HAPostgres.Runtime.Swarm;

/// <summary>The subnet of a network, as Docker's API has it.</summary>
internal static class NetworkAddresses
{
    /// <returns>Null where Docker chooses.</returns>
    public static IPAM? Of(string? subnet) => subnet is null ? null : new() { Config = [new IPAMConfig { Subnet = subnet }] };

    /// <returns>Null where Docker chooses, or has chosen none.</returns>
    public static string? SubnetOf(IPAM? addresses) => addresses?.Config?.FirstOrDefault()?.Subnet;

    /// <summary>The IPv4 subnets.</summary>
    public static IEnumerable<Subnet> Ranges(IPAM? addresses) =>
        (addresses?.Config ?? []).Select(static c => c.Subnet).OfType<string>().Where(static s => s.Contains('.')).Select(Subnet.Parse);

    /// <summary>What to do about a conflict.</summary>
    public const string Remedy = "Choose a free subnet in the manifest.";

    /// <summary>
    /// Why a network could not be used. Swarm makes it all the same: it gets no addresses, and its containers never start. Null where
    /// nothing is in its way.
    /// </summary>
    public static string? Conflict(NetworksCreateParameters wanted, IEnumerable<NetworkResponse> there)
    {
        if (SubnetOf(wanted.IPAM) is not { } subnet)
            return null;
        NetworkResponse? other = there.FirstOrDefault(n => Ranges(n.IPAM).Any(Subnet.Parse(subnet).Overlaps));
        return other is null
            ? null
            : $"Subnet {subnet} of network {wanted.Name} overlaps subnet {SubnetOf(other.IPAM)} of network {other.Name}.";
    }
}
