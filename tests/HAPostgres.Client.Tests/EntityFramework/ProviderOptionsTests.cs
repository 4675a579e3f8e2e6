using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace HAPostgres.Client.EntityFramework;

/// <summary>Without a delegate, <c>UseHAPostgres</c> can reuse options. With an empty delegate, it calls the provider.</summary>
public sealed class ProviderOptionsTests
{
    private static readonly Dictionary<string, Action<DbContextOptionsBuilder>> s_earlierCalls = new()
    {
        ["none"] = static _ => { },
        ["core"] = static options => options.UseQueryTrackingBehavior(QueryTrackingBehavior.NoTracking).EnableDetailedErrors(),
        ["interceptor"] = static options => options.AddInterceptors(Interceptor.Instance),
        ["warning"] = static options => options.ConfigureWarnings(static w => w.Ignore(RelationalEventId.AmbientTransactionWarning)),
        ["default warning"] = static options => options.ConfigureWarnings(static w => w.Default(WarningBehavior.Throw)),
        ["provider"] = static options => options.UseNpgsql(static npgsql => npgsql.CommandTimeout(7)),
    };

    public static TheoryData<string> EarlierCalls => [.. s_earlierCalls.Keys];

    [Theory]
    [MemberData(nameof(EarlierCalls))]
    public void The_options_do_not_depend_on_an_empty_delegate(string earlierCall)
    {
        using HAPostgresDataSource shop = Connect();
        DbContextOptionsBuilder reused = new(),
            built = new();
        s_earlierCalls[earlierCall](reused);
        s_earlierCalls[earlierCall](built);

        reused.UseHAPostgres(shop);
        built.UseHAPostgres(shop, static _ => { });

        Assert.Equal(built.Options, reused.Options);
        Assert.Equal(Describe(built), Describe(reused));
        Assert.Equal(Interceptors(built), Interceptors(reused));
    }

    [Fact]
    public void Options_are_reused_only_for_the_same_database()
    {
        using HAPostgresDataSource shop = Connect();
        RelationalOptionsExtension Provider(HAPostgresDataSource database) =>
            RelationalOptionsExtension.Extract(new DbContextOptionsBuilder().EnableDetailedErrors().UseHAPostgres(database).Options);

        Assert.Same(Provider(shop), Provider(shop));
        Assert.NotSame(Provider(shop), Provider(shop.ForDatabase("tenant")));
    }

    private static HAPostgresDataSource Connect() => new(Servers.Shop, new() { ConnectionString = "Host=127.0.0.1;Port=1" });

    private static IEnumerable<string> Describe(DbContextOptionsBuilder options) =>
        options.Options.Extensions.Select(static e => e.Info.LogFragment);

    private static IEnumerable<IInterceptor>? Interceptors(DbContextOptionsBuilder options) =>
        options.Options.GetExtension<CoreOptionsExtension>().Interceptors;

    private sealed class Interceptor : DbCommandInterceptor
    {
        public static Interceptor Instance { get; } = new();
    }
}
