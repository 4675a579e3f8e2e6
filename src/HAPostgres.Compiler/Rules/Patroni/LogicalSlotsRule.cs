using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class LogicalSlotsRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG2016", "Logical slot without logical WAL or output plugin", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        string level = topology.Postgres.Setting("wal_level");
        IReadOnlyList<string>? allowed = IdentifierList.Split(
            topology.Postgres.Setting("output_plugin_libraries"),
            topology.Postgres.Version
        );
        ImageInventory? image = context.Manifest.Patroni.Image is null ? ImageInventory.Of(topology.Postgres.Version) : null;
        for (int i = 0; i < topology.Patroni.Slots.Count; i++)
        {
            PermanentSlot slot = topology.Patroni.Slots[i];
            if (slot.Database is null && slot.Plugin is not null)
                context.Report(
                    Descriptor,
                    $"slot \"{slot.Name}\" has plugin \"{slot.Plugin}\" but no database. Specify the database for a logical slot, or "
                        + "remove the plugin for a physical slot",
                    $"patroni.slots[{i}].plugin"
                );
            else if (slot.Database is not null && level != "logical")
                context.Report(
                    Descriptor,
                    $"slot \"{slot.Name}\" uses logical decoding in database \"{slot.Database}\", but wal_level is {level}. Set "
                        + "postgres.parameters.wal_level to \"logical\"",
                    $"patroni.slots[{i}].database",
                    "postgres.parameters.wal_level"
                );
            else if (slot.Plugin is string plugin && image is not null && !image.HasLibrary(plugin))
                context.Report(
                    Descriptor,
                    $"slot \"{slot.Name}\" uses plugin \"{plugin}\", which is missing from the HAPostgres image for PostgreSQL "
                        + $"{topology.Postgres.Version}. Patroni cannot create the slot. Use \"pgoutput\" or \"test_decoding\", or set "
                        + "patroni.image to an image with the plugin",
                    $"patroni.slots[{i}].plugin"
                );
            else if (slot.Plugin is string used && allowed?.Contains(used) == false)
                context.Report(
                    Descriptor,
                    $"slot \"{slot.Name}\" uses plugin \"{used}\", which output_plugin_libraries does not allow. Patroni cannot create "
                        + "the slot. Add the plugin to that parameter, or remove the parameter",
                    $"patroni.slots[{i}].plugin",
                    "postgres.parameters.output_plugin_libraries"
                );
        }
    }
}
