using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Settings for each database and role, and the services that are registered.</summary>
public sealed class SettingsTests
{
    private static readonly string[] s_keys = ["shop", "billing", "report"];
    private static readonly ClusterDatabase s_shop = Servers.Shop;
    private static readonly ClusterDatabase s_billing = Servers.Shop with { Name = "billing", Role = new("billing") };
    private static readonly ClusterDatabase s_report = Servers.Shop.As(new("report"));

    [Theory]
    [InlineData("Username=shop", "Password", "x", "shop shop, billing shop, shop report")]
    [InlineData("Username=shop", "Roles:billing:Password", "x", "shop shop, billing billing, shop report")]
    [InlineData("Username=postgres", "Databases:shop:DatabaseName", "dev", "dev postgres, billing postgres, dev postgres")]
    [InlineData("Username=shop;Database=billing", "Databases:billing:Hosts", "a", "billing shop, billing billing, billing report")]
    public void A_shared_connection_string_yields_only_to_a_more_specific_choice(string identity, string key, string value, string expected)
    {
        using ServiceProvider services = Register(("ConnectionString", $"Host=localhost;{identity}"), (key, value));

        IEnumerable<string> actual = s_keys
            .Select(key => new NpgsqlConnectionStringBuilder(services.GetRequiredKeyedService<NpgsqlDataSource>(key).ConnectionString))
            .Select(static text => $"{text.Database} {text.Username}");

        Assert.Equal(expected, string.Join(", ", actual));
    }

    [Fact]
    public void The_most_specific_section_wins()
    {
        IConfiguration configuration = Configure(
            ("Password", "default"),
            ("ConnectionString", "Host=localhost"),
            ("MaxWait", "00:00:07"),
            ("Databases:billing:PasswordFile", "billing.txt"),
            ("Databases:billing:Hosts", "x,y"),
            ("Roles:report:Password", "role"),
            ("Databases:shop:Roles:report:MaxWait", "00:00:01")
        );
        (string?, string?, bool, string?, int) Read(ClusterDatabase database)
        {
            HAPostgresOptions o = new Settings(configuration, database).Read([database]);
            return (o.Password, o.PasswordFile, o.ConnectionString is not null, o.Hosts, o.MaxWait!.Value.Seconds);
        }

        Assert.Equal(("default", null, true, null, 7), Read(s_shop));
        Assert.Equal((null, "billing.txt", false, "x,y", 7), Read(s_billing));
        Assert.Equal(("role", null, true, null, 1), Read(s_report));
    }

    [Fact]
    public void Ports_and_the_name_of_one_database_can_be_replaced()
    {
        using ServiceProvider services = Register(
            ("Hosts", "127.0.0.1"),
            ("ConnectionString", ""),
            ("PoolPort", "1"),
            ("LeaderPort", "2"),
            ("ReplicasPort", "3"),
            ("Databases:shop:DatabaseName", "copy")
        );
        var shop = services.GetRequiredService<HAPostgresDataSource>();
        HostsDataSource[] sources =
        [
            shop.Pool,
            shop.Leader,
            shop.Replicas,
            shop.ForDatabase("tenant").Pool,
            services.GetRequiredKeyedService<HAPostgresDataSource>("billing").Pool,
        ];

        Assert.Equal(
            ["1 copy", "2 copy", "3 copy", "1 tenant", "1 billing"],
            sources
                .Select(static s => new NpgsqlConnectionStringBuilder(s.ConnectionString))
                .Select(static text => $"{text.Port} {text.Database}")
        );
    }

    [Theory, InlineData("0"), InlineData("65536"), InlineData("pool")]
    public void An_invalid_port_is_reported_with_its_key(string value)
    {
        var error = Assert.Throws<FormatException>(() => new Settings(Configure(("PoolPort", value)), s_shop).Read([s_shop]));

        Assert.StartsWith($"HAPostgres:orders:PoolPort is '{value}'", error.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData("40 s"), InlineData("forever")]
    public void An_invalid_duration_is_reported_with_its_key(string value)
    {
        var error = Assert.Throws<FormatException>(() => new Settings(Configure(("MaxWait", value)), s_shop).Read([s_shop]));

        Assert.StartsWith($"HAPostgres:orders:MaxWait is '{value}'", error.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData("", true, 5), InlineData(";LoadBalanceHosts=false;Timeout=15;TcpKeepalive=false", false, 15)]
    public void A_connection_string_keeps_its_explicit_settings(string settings, bool balances, int timeout)
    {
        using ServiceProvider services = Register(("ConnectionString", $"Host=a,b;Port=6432;Username=shop{settings}"));

        var source = Assert.IsType<NpgsqlMultiHostDataSource>(services.GetRequiredKeyedService<NpgsqlDataSource>("shop"));

        NpgsqlConnectionStringBuilder text = new(source.ConnectionString);
        Assert.Equal((balances, balances, timeout), (text.LoadBalanceHosts, text.TcpKeepAlive, text.Timeout));
    }

    private static ServiceProvider Register(params (string, string)[] settings)
    {
        IConfiguration configuration = Configure(settings);
        return new ServiceCollection()
            .AddHAPostgres(s_shop, configuration)
            .AddHAPostgres(s_billing, configuration)
            .AddKeyedHAPostgres("report", s_report, configuration)
            .BuildServiceProvider();
    }

    private static IConfiguration Configure(params (string Key, string Value)[] settings) =>
        new ConfigurationBuilder()
            .AddInMemoryCollection(settings.Select(static s => KeyValuePair.Create($"HAPostgres:orders:{s.Key}", (string?)s.Value)))
            .Build();
}
