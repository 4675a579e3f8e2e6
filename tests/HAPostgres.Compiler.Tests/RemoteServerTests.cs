using Xunit;

namespace HAPostgres;

/// <summary>Settings that refer to servers outside the cluster.</summary>
public class RemoteServerTests
{
    private const string Import = "'importFrom': { 'databases': ['app'], 'host': @ }",
        Standby = "'standbyOf': { 'cluster': 'main', 'slot': 'dr', 'hosts': @ }",
        Names = "'certificates': { 'extraNames': [@] }",
        Subnet = ", 'networks': { 'backend': { 'subnet': '172.28.1.0/24' } }",
        Container = "'account': 'acme', 'container': 'orders'",
        Azure = "'backup': { 'repositories': [{ 'azure': { " + Container + ", @ } }] }",
        Upstream = "'standbyOf': { 'cluster': 'main', 'repository': { 'azure': { " + Container,
        S3 = "'backup': { 'repositories': [{ 's3': { 'bucket': 'orders', 'endpoint': '@.amazonaws.com' } }] }",
        Fingerprint = "'fingerprint': 'SHA256:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'",
        Sftp = "'backup': { 'repositories': [{ 'sftp': { 'path': '/srv/backup', " + Fingerprint + ", 'host': @ } }] }";

    [Theory]
    [InlineData(Import, "'localhost'", "'a'", "HAPG1013")]
    [InlineData(Import + Subnet, "'172.28.1.9'", "'172.28.2.9'", "HAPG1016")]
    [InlineData(Import, "'A', 'port': 6432", "'a', 'port': 5432", "HAPG3050")]
    [InlineData(Import, "'haproxy.orders.internal'", "'old.orders.internal'", "HAPG3050")]
    [InlineData(Import + ", 'certificates': { 'extraNames': ['db'] }", "'db', 'port': 5000", "'db'", "HAPG3050")]
    [InlineData(Import, "'db-pooler.example'", "'db.example'", "HAPG3050")]
    [InlineData(Import, "'x.cluster-ro-a1.eu-west-1.rds.amazonaws.com'", "'x.cluster-a1.eu-west-1.rds.amazonaws.com'", "HAPG3050")]
    [InlineData(Import, "'old', 'user': 'pg_read_all_data'", "'old', 'user': 'app'", "HAPG3050")]
    [InlineData("'importFrom': { 'host': 'x', 'databases': [{ 'name': 'app', 'sourceName': '@' }] }", "template0", "postgres", "HAPG3050")]
    [InlineData(Import, "'old', 'port': 3306", "'old', 'port': 5000", "HAPG1020")]
    [InlineData(Names + Subnet, "'172.28.1.9'", "'172.28.2.9'", "HAPG1016")]
    [InlineData(Names, "'db', 'DB'", "'db'", "HAPG1021")]
    [InlineData(Standby, "['10.1.1.300']", "['10.1.1.30']", "HAPG1021")]
    [InlineData(Standby, "['x'], 'port': 5001", "['x'], 'port': 5000", "HAPG1020")]
    [InlineData(Standby + ", 'haproxy': { 'primaryPort': 5432 }", "['x'], 'port': 6432", "['x'], 'port': 5432", "HAPG1020")]
    [InlineData(Standby, "['haproxy.orders.internal']", "['x']", "HAPG9316")]
    [InlineData(Upstream + "} }, @ }", "'port': 5010", "", "HAPG1017")]
    [InlineData(Upstream + "} } }, " + Azure, "'path': '/main'", "", "HAPG9120")]
    [InlineData(Upstream + ", 'endpoint': '@.core.windows.net' } } }", "file", "blob", "HAPG9123")]
    [InlineData(Azure, "'ownAuthority': true", "'ownAuthority': false", "HAPG9123")]
    [InlineData(Azure, "'endpoint': 'blob.lan'", "'endpoint': 'blob.lan', 'ownAuthority': true", "HAPG9123")]
    [InlineData(Azure, "'endpoint': 'blob.example:80'", "'endpoint': 'acme.z12.blob.storage.azure.net'", "HAPG9123")]
    [InlineData(S3, "other.s3.us-east-1", "s3.us-east-1", "HAPG9119")]
    [InlineData(S3, "glacier.us-east-1", "s3.dualstack.us-east-1", "HAPG9119")]
    [InlineData(Sftp, "'nas', 'port': 21", "'nas', 'port': 23", "HAPG1020")]
    [InlineData(Sftp, "'a'", "'nas'", "HAPG9120")]
    [InlineData(Import, "'haproxy', 'port': 5000", "'old'", "HAPG3050")]
    [InlineData(Import, "'old', 'user': 'app '", "'old', 'user': 'app$1'", "HAPG1022")]
    [InlineData(Azure, "'path': '/x?sv=1&sig=a'", "'path': '/x'", "HAPG1022")]
    [InlineData("'monitoring': { 'enabled': true, 'alertPage': 'https://@wiki.example:8443/a?b=c' }", "me:pw@", "", "HAPG1022")]
    [InlineData(Standby, "['x'], 'repository': { 'encrypted': false }", "['x']", "HAPG1017")]
    [InlineData(
        "'backup': { 'repositories': [{ 's3': { 'bucket': 'orders', 'endpoint': 's3.amazonaws.com', 'region': '@' } }] }",
        "westeurope",
        "us-east-1",
        "HAPG9119"
    )]
    public void A_mistake_is_a_warning(string settings, string wrong, string right, string rule) =>
        Mistakes.AssertFixed(settings, wrong, right, $"warning {rule}");

    [Theory]
    [InlineData("other.blob.core.windows.net", "blob.core.windows.net")]
    [InlineData("acme.dfs.core.usgovcloudapi.net", "blob.core.usgovcloudapi.net")]
    [InlineData("core.chinacloudapi.cn", "blob.core.chinacloudapi.cn")]
    [InlineData("acme.privatelink.blob.core.windows.net", "blob.core.windows.net")]
    [InlineData("blob.core.windows.net:10000", "blob.core.windows.net")]
    [InlineData("blob.core.window.net", "blob.core.windows.net")]
    [InlineData("portal.azure.com", "blob.core.windows.net")]
    public void The_recommended_Azure_endpoint_is_accepted(string wrong, string right) =>
        Mistakes.AssertFixed(Azure, $"'endpoint': '{wrong}'", $"'endpoint': '{right}'", $"HAPG9123.*\"{right}\"");

    [Theory]
    [InlineData(Standby, "['db9']", "['db1', 'db2.example', 'lb.example', '192.0.2.1']", "HAPG9313")]
    [InlineData(Import, "'db1', 'port': 5001", "'db1', 'port': 5000", "HAPG3101")]
    [InlineData("'importFrom': { 'host': 'db1', 'port': 5000, 'databases': [{ 'name': 'app', @ }] }", "'sourceName': 'x'", "", "HAPG3101")]
    public void A_server_is_compared_with_its_manifest(string settings, string wrong, string right, string rule)
    {
        const string Main = """
            { "name": "main", "hosts": ["db1", "db2", "db3"], "patroni": { "slots": ["dr"] },
              "certificates": { "extraNames": ["lb.example"] } }
            """;

        Assert.Equal(rule, Assert.Single(Check(wrong)).Rule.Id);
        Assert.Empty(Check(right));

        ManifestDiagnostic[] Check(string value) =>
            Project.Check(Main, Mistakes.Fill($"{{ 'name': 'orders', 'hosts': ['a', 'b', 'c'], {settings} }}", value));
    }
}
