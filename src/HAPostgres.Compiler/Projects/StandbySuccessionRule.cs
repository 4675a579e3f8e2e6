using HAPostgres.Parameters;
using HAPostgres.Rules;

namespace HAPostgres.Projects;

internal sealed class StandbySuccessionRule : StandbyRule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9312", "A standby cluster could not take the place of the cluster that it follows", RuleSeverity.Warning);

    protected override IEnumerable<Difference> Differences(ClusterTopology standby, StandbyTopology followed, ClusterTopology other)
    {
        string[] libraries = [.. Libraries(other).Except(Libraries(standby))];
        if (libraries.Length > 0)
            yield return new(
                $"{other.Name} loads {string.Join(", ", libraries)} at its start, and {standby.Name} does not: its databases have what "
                    + $"needs that, and it fails once {standby.Name} is promoted. Write shared_preload_libraries as {other.Name} has it",
                ["postgres.parameters.shared_preload_libraries", "postgres.databases"],
                ["postgres.parameters.shared_preload_libraries", "postgres.databases"]
            );
        else if (Name(standby.Patroni.Image) != Name(other.Patroni.Image))
            yield return new(
                $"the members of {other.Name} run {other.Patroni.Image}, and those of {standby.Name} {standby.Patroni.Image}: an "
                    + $"extension or a locale that only the first has is missing once {standby.Name} is promoted. Name the same image "
                    + "in both",
                ["patroni.image"],
                ["patroni.image"]
            );
        if (Undeclared(standby.Postgres.Roles.Select(static r => r.Name), other.Postgres.Roles.Select(static r => r.Name)) is { } roles)
            yield return Missing("role", roles, standby, other);
        if (
            Undeclared(standby.Postgres.Databases.Select(static d => d.Name), other.Postgres.Databases.Select(static d => d.Name)) is
            { } databases
        )
            yield return Missing("database", databases, standby, other);
        // Of databases that both declare: a missing database is a mistake of its own.
        string[] extensions =
        [
            .. from copy in standby.Postgres.Databases
            from original in other.Postgres.Databases
            where copy.Name == original.Name
            from extension in copy.Extensions.Except(original.Extensions)
            select $"{extension} of {copy.Name}",
        ];
        if (extensions.Length > 0)
            yield return Missing("extension", string.Join(", ", extensions), standby, other);
        if (SmallestDisk(standby) is ByteSize here && SmallestDisk(other) is ByteSize there && here < there / 10 * 9)
            yield return new(
                $"the smallest disk of {standby.Name} has {here}, and {other.Name} has room for {there} of data: once there is more "
                    + $"than fits here, {standby.Name} stops. Use disks of the same size, or lower \"disk\" in {other.Name} to what it "
                    + "may use",
                ["hosts"],
                ["hosts"]
            );
        if (Memory(standby) is ByteSize small && Memory(other) is ByteSize large && small < large / 4)
            yield return new(
                $"the smallest host of {standby.Name} has {small} of memory, and that of {other.Name} {large}: what is read from memory "
                    + $"there comes from the disk once {standby.Name} is promoted, and its applications wait. Use hosts of a similar size",
                ["hosts"],
                ["hosts"]
            );
        if (standby.Patroni.Slots.Any(static s => s.Database is not null) && other.Postgres.Setting("wal_level") != "logical")
            yield return new(
                $"{standby.Name} has logical slots, and the WAL of {other.Name} does not hold what decoding needs: write wal_level "
                    + "\"logical\" there, too",
                ["patroni.slots"],
                ["postgres.parameters.wal_level"]
            );
        string[] slots =
        [
            .. other
                .Patroni.Slots.Where(static s => s.Database is not null)
                .Select(static s => s.Name)
                .Except(standby.Patroni.Slots.Select(static s => s.Name)),
        ];
        if (slots.Length > 0)
            yield return new(
                $"{other.Name} has the logical slot {string.Join(", ", slots)}, and {standby.Name} none of that name: what reads from "
                    + $"it finds nothing once {standby.Name} is promoted. Declare it in both",
                ["patroni.slots"],
                ["patroni.slots"]
            );
        else if (other.Postgres.Setting("wal_level") == "logical" && standby.Postgres.Setting("wal_level") != "logical")
            yield return new(
                $"wal_level is logical in {other.Name} and {standby.Postgres.Setting("wal_level")} here: once {standby.Name} is promoted, "
                    + "nothing can subscribe to it or decode its WAL, and a change needs a restart. Write wal_level \"logical\"",
                ["postgres.parameters.wal_level", "postgres"],
                ["postgres.parameters.wal_level"]
            );
        if (Shared(standby, other) is string shared)
            yield return new(
                $"{standby.Name} and {other.Name} are both on {shared}: what takes it takes both. Place the standby cluster elsewhere",
                ["hosts"],
                ["hosts"]
            );
    }

    private static Difference Missing(string kind, string names, ClusterTopology standby, ClusterTopology other) =>
        new(
            $"the {kind} {names} is declared here alone, and all that {standby.Name} has are copies of {other.Name}: it will not "
                + $"exist. Declare it in {other.Name}, or remove it",
            [kind == "role" ? "postgres.roles" : "postgres.databases"],
            [kind == "role" ? "postgres.roles" : "postgres.databases"]
        );

    private static IEnumerable<string> Libraries(ClusterTopology topology) =>
        PreloadedLibraries.Of(topology.Postgres).Select(static l => l.Library).Where(ImageExtensions.NeedsLibrary);

    /// <summary>Without registry and tag.</summary>
    private static string Name(string image) => ImageReferenceRule.Repository(image).Split('/').Last();

    /// <summary>Null where there is none, or where the manifest says nothing and has the defaults' "app".</summary>
    private static string? Undeclared(IEnumerable<string> here, IEnumerable<string> there)
    {
        string[] alone = [.. here.Except(there)];
        return alone is [] or ["app"] ? null : string.Join(", ", alone);
    }

    private static ByteSize? SmallestDisk(ClusterTopology topology) => topology.Hosts.Select(static h => h.Disk).Min();

    private static ByteSize? Memory(ClusterTopology topology) => topology.Hosts.Select(static h => h.Memory).Min();

    private static string? Shared(ClusterTopology standby, ClusterTopology other)
    {
        if (standby.Swarm == other.Swarm && standby.Hosts.FirstOrDefault(h => other.Hosts.Any(o => o.Name == h.Name)) is { } host)
            return $"the host \"{host.Name}\"";
        string?[] domains = [.. standby.Hosts.Concat(other.Hosts).Select(static h => h.FailureDomain).Distinct()];
        return domains is [string domain] ? $"the failure domain \"{domain}\"" : null;
    }
}
