using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class TagVersionRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG2011", "A priority tag needs a newer Patroni", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        int version = context.Topology.Postgres.Version;
        bool debian12 = OwnImages.UsesDebian12(context.Topology);
        EquatableArray<PatroniMember> members = context.Topology.Patroni.Members;
        for (int i = 0; i < members.Count; i++)
        {
            if (members[i].FailoverPriority is not null && debian12)
                context.Report(
                    Descriptor,
                    "failoverPriority requires Patroni 3.2. The PostgreSQL 15 image contains Patroni 3.0, which ignores it. Use "
                        + "noFailover, or use PostgreSQL 17 or 18",
                    $"patroni.members[{i}].failoverPriority",
                    "postgres.version"
                );
            if (members[i].SyncPriority is not null && (version is 15 or 17 || (version == 16 && context.Topology.Patroni.UsesPgdg)))
                context.Report(
                    Descriptor,
                    $"syncPriority requires Patroni 4.1. The PostgreSQL {version} image contains Patroni "
                        + $"{(debian12 ? "3.0" : "4.0")}, which ignores it. Use noSync, or use PostgreSQL 18",
                    $"patroni.members[{i}].syncPriority",
                    "postgres.version"
                );
        }
    }
}
