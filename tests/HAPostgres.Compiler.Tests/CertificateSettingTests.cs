using Xunit;

namespace HAPostgres;

/// <summary>The values that certificates.extraNames accepts.</summary>
public class CertificateSettingTests
{
    [Theory]
    [InlineData("orders-production-0123456789abcdef.load-balancer.eu-central-1.example.com", true)]
    [InlineData("192.0.2.10", true)]
    [InlineData("192.0.2", false)]
    [InlineData("192.0.2.256", false)]
    [InlineData("db..example.com", false)]
    [InlineData("db.example.com:6432", false)]
    [InlineData("*.example.com", false)]
    public void An_extra_name_is_a_dns_name_or_an_address(string name, bool valid) =>
        Assert.Equal(!valid, BackupSamples.Compile($$""", "certificates": { "extraNames": ["{{name}}"] }""").HasErrors);
}
