using HAPostgres.Manifests;
using HAPostgres.Resolving;

namespace HAPostgres.Rules;

/// <summary>What PostgreSQL's sizes are held against, and where it comes from.</summary>
/// <param name="Limit">What the kernel enforces.</param>
/// <param name="Expected">
/// The limit if the manifest sets it. Otherwise, the memory of the members' smallest host, which tuning advice refers to.
/// </param>
/// <param name="IsWritten">Whether the manifest states the limit.</param>
/// <param name="IsAssumed">Whether a member's host has no memory size.</param>
internal sealed record MemberMemory(ByteSize Limit, ByteSize Expected, bool IsWritten, bool IsAssumed)
{
    /// <summary>The limit, for a message that may name only what can be found in the manifest.</summary>
    public string Text =>
        IsWritten ? $"the member's memory limit of {Limit}"
        : IsAssumed ? $"the member's memory limit of {Limit} (5/8 of {Expected}, because not every host specifies \"memory\")"
        : $"the member's memory limit of {Limit} (5/8 of the {Expected} of the members' smallest host)";

    /// <summary>The setting that decides it.</summary>
    public string Setting => IsWritten ? "patroni.resources.limits.memory" : "hosts";

    /// <summary>Whether it is above by more than a tenth. Such sums are estimates.</summary>
    public bool IsExceededBy(ByteSize size) => size.Bytes > Expected.Bytes / 10 * 11;

    public static MemberMemory Of(ClusterTopology topology, Manifest manifest)
    {
        HostSizes sizes = HostSizes.OfMembers(topology);
        ByteSize limit = topology.Patroni.Resources.MemoryLimit;
        bool written = manifest.Patroni.Resources.Limits.Memory is not null;
        return new(limit, written ? limit : sizes.Memory, written, sizes.Hosts.Any(static h => h.Memory is null));
    }
}
