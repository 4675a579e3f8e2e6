using Xunit;

namespace HAPostgres;

public class ReplicationRoleTests
{
    private const string Dedicated = "'app', { 'name': 'debezium', 'replication': true }",
        Slot = "{ 'name': 'changes', 'database': 'app' }";

    [Theory]
    [InlineData("", Dedicated, Slot)]
    [InlineData("", "'app', { 'name': 'debezium', 'replication': true, 'memberOf': ['app'] }", Slot)]
    [InlineData("HAPG3090", Dedicated, "")]
    [InlineData("HAPG3090", "{ 'name': 'app', 'replication': true }", Slot)]
    public void Only_a_dedicated_role_with_a_declared_slot_has_no_warning(string rule, string roles, string slots) =>
        Assert.Equal(rule, Rules(roles, slots));

    private static string Rules(string roles, string slots)
    {
        string settings =
            $", 'backup': {{ 'repositories': [{{ 'host': 'c' }}] }}, 'patroni': {{ 'slots': [{slots}] }}, "
            + $"'postgres': {{ 'roles': [{roles}], 'parameters': {{ 'wal_level': 'logical' }}, "
            + $"'databases': [{{ 'name': 'app', 'grants': [{(roles == Dedicated ? "'debezium'" : "")}] }}] }}";
        return string.Join(' ', BackupSamples.Compile(settings.Replace('\'', '"')).Diagnostics.Select(static d => d.Rule.Id));
    }
}
