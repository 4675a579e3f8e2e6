using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Workflows.Restore;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Access that has left the manifest ends, and does not return.</summary>
public class RevokedAccessTests
{
    private const string Disable = "ALTER ROLE \"report\" NOLOGIN PASSWORD NULL";

    private static readonly string s_with = Manifest("""["app", "report"]"""),
        s_without = Manifest("""["app"]""");

    [Fact]
    public void The_deployment_that_removes_a_role_ends_its_login_and_its_sessions() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            Assert.Contains("role report access", await cluster.PlanTextAsync(s_without), StringComparison.Ordinal);

            await cluster.RunAsync("deploy");

            Assert.Contains(Disable, cluster.Catalog.LastChange!.Script, StringComparison.Ordinal);
            Assert.Equal(["report"], cluster.Catalog.LastChange.Outdated.RevokedRoles);
            await cluster.AssertNoChangesAsync();
        });

    [Fact]
    public void A_role_that_a_rollback_removes_loses_its_access_with_the_next_deployment() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, s_without);
            await cluster.Use(s_with).RunAsync("deploy");
            await cluster.RunAsync("deploy --rollback");

            await cluster.Use(s_without).RunAsync("deploy");

            Assert.Contains(Disable, cluster.Catalog.LastChange!.Script, StringComparison.Ordinal);
        });

    [Theory, InlineData("deploy"), InlineData("deploy --drop --confirm report")]
    public void A_role_that_is_declared_again_gets_a_new_password_once(string removal) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            string leaked = Password(cluster);
            await cluster.Use(s_without).RunAsync(removal);

            await cluster.Use(s_with).SaysAsync("deploy", "it has a new password");

            string renewed = Password(cluster);
            Assert.NotEqual(leaked, renewed);
            await cluster.AssertNoChangesAsync();
            await cluster.RunAsync("deploy");
            Assert.Equal(renewed, Password(cluster));
        });

    [Fact]
    public void A_restore_applies_the_deployed_access_and_not_that_of_an_edited_manifest() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            await cluster.Use(s_without).RunAsync("deploy");
            Recovery.RestoreData? asked = null;
            cluster.Repository.During = job => asked = job.Request as Recovery.RestoreData ?? asked;

            await cluster.Use(s_with).RunAsync("restore --confirm orders");

            Assert.Contains(asked!.Changes, static c => c.Sql.Contains(Disable, StringComparison.Ordinal));
            Assert.Equal(("role_app_password", false), (asked.Passwords["app"], asked.Passwords.ContainsKey("report")));
        });

    [Fact]
    public void A_changed_setting_ends_the_sessions_that_have_the_previous_one() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);

            await cluster.Use(Manifest("""["app", { "name": "report", "settings": { "work_mem": "7MB" } }]""")).RunAsync("deploy");

            Assert.Equal(["report"], cluster.Catalog.LastChange!.Outdated.ChangedRoles);
            Assert.Empty(cluster.Catalog.LastChange.Outdated.RevokedRoles);
        });

    [Fact]
    public void Doctor_lists_the_databases_that_admit_every_role() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Catalog.OpenDatabases.Add("tenant_1");

            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            Assert.Contains("REVOKE ALL ON DATABASE \"tenant_1\" FROM PUBLIC", answer.Said, StringComparison.Ordinal);
        });

    private static string Manifest(string roles) =>
        $$"""
            { "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] },
              "postgres": { "roles": {{roles}}, "databases": ["app"] } }
            """;

    private static async Task<InMemoryCluster> UpAsync(TimeProvider clock)
    {
        InMemoryCluster cluster = await CommandRun.UpAsync(clock, s_with);
        cluster.Repository.Info = BackupCluster.Info;
        return cluster;
    }

    private static string Password(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return File.ReadLines(context.Secrets.EnvPath).Single(static l => l.StartsWith("ROLE_REPORT_PASSWORD=", StringComparison.Ordinal));
    }
}
