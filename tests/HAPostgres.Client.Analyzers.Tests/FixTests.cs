using HAPostgres.Client.CodeFixes;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Xunit;

namespace HAPostgres.Client.Analyzers;

/// <summary>What an editor offers for a finding. Each fixed code is compiled, and has no finding left.</summary>
public sealed class FixTests
{
    private const string Open = "await using var connection = await shop.{0}.OpenConnectionAsync(); ";

    [Theory]
    [InlineData("Pool", "Leader", "LISTEN orders")]
    [InlineData("Pool", "Leader", "SELECT pg_advisory_lock(42)")]
    [InlineData("Pool", "Leader", "CREATE TEMP TABLE picked (id bigint)")]
    [InlineData("Replicas", "Pool", "DELETE FROM orders")]
    public Task A_connection_leads_elsewhere(string port, string instead, string sql) =>
        Check(
            $"{Connection(port)}await connection.ExecuteAsync(\"{sql}\");",
            $"{Connection(instead)}await connection.ExecuteAsync(\"{sql}\");"
        );

    [Theory]
    [InlineData("Pool", "Primary", "LISTEN orders")]
    [InlineData("Replicas", "Pool", "DELETE FROM orders")]
    public Task A_connection_string_leads_elsewhere(string port, string instead, string sql)
    {
        string Code(string name) =>
            $"new NpgsqlConnection(Orders.Endpoints.{name}.ConnectionString(\"shop\", \"shop\", password, \"ca.crt\")).Execute(\"{sql}\");";
        return Check(Code(port), Code(instead));
    }

    [Theory]
    [InlineData(
        "long id = await shop.ReadAsync((c, cancel) => c.ExecuteScalarAsync<long>(\"INSERT INTO orders (item) VALUES ('tea') RETURNING "
            + "id\"));",
        "long id = await shop.RunAsync((c, cancel) => c.ExecuteScalarAsync<long>(\"INSERT INTO orders (item) VALUES ('tea') RETURNING "
            + "id\"));"
    )]
    [InlineData(
        "new DbContextOptionsBuilder<Shop>().UseHAPostgres(shop, n => n.EnableRetryOnFailure());",
        "new DbContextOptionsBuilder<Shop>().UseHAPostgres(shop);"
    )]
    [InlineData(
        "new DbContextOptionsBuilder<Shop>().UseHAPostgres(shop, n => n.EnableRetryOnFailure(3).CommandTimeout(5));",
        "new DbContextOptionsBuilder<Shop>().UseHAPostgres(shop, n => n.CommandTimeout(5));"
    )]
    [InlineData(
        "new DbContextOptionsBuilder<Shop>().UseHAPostgres(shop, n => { n.EnableRetryOnFailure(); n.CommandTimeout(5); });",
        "new DbContextOptionsBuilder<Shop>().UseHAPostgres(shop, n => { n.CommandTimeout(5); });"
    )]
    public Task The_client_repeats_what_can_be_repeated(string code, string @fixed) => Check(code, @fixed);

    [Theory]
    // The connection is that of the unit of work.
    [InlineData("await shop.RunAsync((c, cancel) => c.ExecuteAsync(\"SET lock_timeout = '2s'\"));")]
    // Another line of the application connects it.
    [InlineData("builder.Services.AddDbContext<Shop>(o => o.UseNpgsql(shop.Pool)); context.Database.ExecuteSqlRaw(\"LISTEN x\");")]
    // UseHAPostgres takes the application's services.
    [InlineData("new DbContextOptionsBuilder<Shop>().UseNpgsql(shop.Pool, n => n.EnableRetryOnFailure());")]
    public async Task Where_it_takes_a_decision_nothing_is_offered(string code) => Assert.Empty(await Offered(code));

    private static string Connection(string port) => Open.Replace("{0}", port, StringComparison.Ordinal);

    internal static async Task Check(string code, string @fixed)
    {
        Assert.Equal(@fixed, Assert.Single(await Offered(code)));
        Assert.Empty(Application.Check(@fixed));
    }

    /// <returns>The code after each of the offered edits.</returns>
    private static async Task<string[]> Offered(string code)
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        const string Before = Application.Before + "\n";
        using AdhocWorkspace workspace = new();
        Document document = workspace.AddProject("shop", LanguageNames.CSharp).AddDocument("Program.cs", Before + code);
        List<CodeAction> actions = [];
        CodeFixContext context = new(document, Assert.Single(Application.Check(code)), (action, _) => actions.Add(action), cancel);

        await new ApplicationFixes().RegisterCodeFixesAsync(context);

        List<string> changed = [];
        foreach (CodeAction action in actions)
        {
            var change = (ApplyChangesOperation)Assert.Single(await action.GetOperationsAsync(cancel));
            string text = (await change.ChangedSolution.GetDocument(document.Id)!.GetTextAsync(cancel)).ToString();
            changed.Add(text[Before.Length..]);
        }
        return [.. changed];
    }
}
