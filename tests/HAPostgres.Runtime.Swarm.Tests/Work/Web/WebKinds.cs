using Npgsql;
using Xunit;

namespace HAPostgres.Cluster.Work.Web;

/// <summary>A multi-tenant web application with Npgsql's default pool size.</summary>
internal static class WebKinds
{
    private const string ApplicationName = "notes";

    /// <summary>The first instance keeps its connections. The plain server has no room for another 50.</summary>
    public static Kind TwoInstances { get; } =
        new("Two instances of a web application", "first: 50 own rows; second: 40 own rows", async target =>
        {
            await using Visitors first = await NotesApplication.StartPlain(ConnectionString(target)),
                second = await NotesApplication.StartPlain(ConnectionString(target));
            return $"first: {await first.Read(50)}; second: {await second.Read(40)}";
        });

    /// <summary>The application with HAPostgres.Client. Its sessions are terminated during requests, so the client must retry.</summary>
    public static IEnumerable<Kind> OfClient(ClusterTopology cluster) =>
        from scope in Enum.GetValues<TenantScope>()
        from writes in (bool[])[false, true]
        select new Kind(
            $"Tenants that {(writes ? "write" : "read")}, set for each {scope.ToString().ToLowerInvariant()}",
            "5 own rows; after a retry: 5 own rows; without a context: 5 no tenant; without a user: 5 no tenant",
            async target =>
            {
                await using Visitors visitors = await NotesApplication.StartWithClient(cluster, ConnectionString(target), scope);
                string first = await visitors.Read(5);
                string retried = await (writes ? visitors.Write(5, () => Terminate(target)) : visitors.Read(5, () => Terminate(target)));
                string direct = await visitors.ReadThrough(Endpoints.WithoutContext, 5);
                string anonymous = await visitors.ReadWithoutTenant(5);
                return $"{first}; after a retry: {retried}; without a context: {direct}; without a user: {anonymous}";
            },
            writes
        );

    public static string ConnectionString(Target target)
    {
        // All logins start at the same time, on a machine that also runs the servers.
        NpgsqlConnectionStringBuilder settings = new(ConnectionStrings.Npgsql(target))
        {
            ApplicationName = target.Own(ApplicationName),
            Timeout = 60,
        };
        settings.Remove("Maximum Pool Size");
        return settings.ConnectionString;
    }

    public static async Task Terminate(Target target) =>
        Assert.NotEqual(
            "0",
            await target.Run(
                $"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE application_name = '{target.Own(ApplicationName)}'"
            )
        );
}
