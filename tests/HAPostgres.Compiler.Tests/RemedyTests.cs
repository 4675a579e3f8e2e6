using Xunit;

namespace HAPostgres;

public class RemedyTests
{
    [Theory]
    [InlineData("'importFrom': { @ 'host': 'old.example', 'databases': ['app'] }", "HAPOSTGRES_IMPORT_PASSWORD")]
    [InlineData("'backup': { 'repositories': [{ 'azure': { @ 'account': 'acme', 'container': 'orders' } }] }", "credentials")]
    [InlineData("'standbyOf': { @ 'cluster': 'main', 'hosts': ['x'], 'slot': 'dr' }", "primary cluster")]
    [InlineData("'images': { @ }", "docker login")]
    public void The_remedy_for_a_secret_depends_on_its_origin(string settings, string words) =>
        Mistakes.AssertFixed(settings, "'password': 'x',", "", $"HAPG8001.*{words}");

    [Fact]
    public void Without_a_fallback_reads_do_not_go_to_the_leader() =>
        Mistakes.AssertFixed(
            "'haproxy': { 'replicasFallback': 'none' }, 'patroni': { 'members': ['a', { 'host': 'b', @ }, { 'host': 'c', @ }] }",
            "'noLoadBalance': true",
            "",
            "HAPG2012.*rejects all connections.*three"
        );
}
