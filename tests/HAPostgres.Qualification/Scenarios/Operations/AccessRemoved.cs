using System.Text.Json.Nodes;
using Npgsql;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>
/// A removed role and a rotated password stay invalid after a restore, and nothing is lost or recreated without a confirmation.
/// </summary>
internal sealed class AccessRemoved : Scenario
{
    private const int NotConfirmed = 9;
    private const string Report = """{ "name": "report", "memberOf": ["pg_read_all_data"] }""";

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await Deploy(cluster, static postgres =>
        {
            postgres["roles"]!.AsArray().Add(JsonNode.Parse("""{ "name": "stock", "createDatabase": true }"""));
            postgres["roles"]!.AsArray().Add(JsonNode.Parse(Report));
            postgres["databases"]!.AsArray().Add(JsonNode.Parse("""{ "name": "stock", "owner": "stock", "grants": ["report"] }"""));
        });
        (int pool, int direct) = (cluster.Topology.PgBouncer.Port, cluster.Topology.HAProxy.PrimaryPort);
        string leaked = Login("stock", pool),
            report = Login("report", pool);
        await Sql.Execute(leaked, "CREATE DATABASE tenant");
        await Sql.Execute($"{Login("stock", direct)};Database=tenant", "SELECT 1");
        await AssertRejected($"{Login("report", direct)};Database=tenant");

        await Sql.Execute(leaked, "CREATE UNLOGGED TABLE carts AS SELECT 1");
        (await cluster.TryHapg("switchover", "--yes")).Refused(NotConfirmed, "unlogged table public.carts in database stock");
        await Sql.Execute(leaked, "DROP TABLE carts");

        await cluster.Hapg("backup");
        RecoveryTarget target = await RecoveryTarget.Now(cluster);
        await cluster.Hapg("secrets", "rotate", "stock", "--yes");
        await using NpgsqlConnection session = new(report);
        await session.OpenAsync();
        await using NpgsqlCommand query = new("SELECT 1", session);
        await query.ExecuteScalarAsync();
        await Deploy(cluster, static postgres =>
        {
            postgres["roles"]!.AsArray().RemoveAt(postgres["roles"]!.AsArray().Count - 1);
            postgres["databases"]!.AsArray()[^1]!.AsObject().Remove("grants");
        });
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => query.ExecuteScalarAsync());
        await AssertRejected(report);

        int timeline = cluster.Writer.Timeline;
        await cluster.Hapg("restore", "--time", target.Time, "--confirm", "orders");
        target.ExpectRestored(cluster.Writer.Ledger, timeline);
        await cluster.Hapg("restore", "--discard", "--confirm", "orders");
        await Sql.Execute(Login("stock", pool), "SELECT 1");
        await AssertRejected(leaked);
        await AssertRejected(report);
        await cluster.Hapg("plan");

        await cluster.Psql("postgres", "DROP DATABASE tenant WITH (FORCE); DROP DATABASE stock WITH (FORCE);");
        await cluster.Edit(static m =>
        {
            m["postgres"]!["roles"]!.AsArray().Add(JsonNode.Parse(Report));
            m["postgres"]!["databases"]!.AsArray()[^1]!["grants"] = new JsonArray("report");
        });
        (await cluster.TryHapg("deploy", "--yes")).Refused(NotConfirmed, "The database stock was deployed, but no longer exists");
        await cluster.Hapg("deploy", "--yes", "--confirm", "stock");
        await Sql.Execute(Login("report", pool), "SELECT 1");
        await AssertRejected(report);

        // The poolers still have idle connections to the database.
        await cluster.Edit(static m =>
        {
            m["postgres"]!["roles"]!.AsArray().RemoveAll(static r => r is JsonObject role && $"{role["name"]}" is "stock" or "report");
            m["postgres"]!["databases"]!.AsArray().RemoveAll(static d => d is JsonObject database && $"{database["name"]}" == "stock");
        });
        await cluster.Hapg("deploy", "--yes", "--drop", "--confirm", "stock", "--confirm", "report");

        string Login(string role, int port) => $"{cluster.Login(role, port)};Database=stock;Pooling=false";
    }

    private static async Task Deploy(LiveCluster cluster, Action<JsonNode> change)
    {
        await cluster.Edit(m => change(m["postgres"]!));
        await cluster.Hapg("deploy", "--yes");
    }

    private static async Task AssertRejected(string login) =>
        Assert.Matches(
            "authentication failed|permission denied for database",
            $"{await Assert.ThrowsAnyAsync<NpgsqlException>(() => Sql.Execute(login, "SELECT 1"))}"
        );
}
