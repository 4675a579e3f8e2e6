using System.Text.RegularExpressions;
using HAPostgres.SqlScripts;
using Xunit;

namespace HAPostgres;

/// <summary>A pattern that backtracks exceeds its timeout on these inputs, and the compiler then reports HAPG0000.</summary>
public class SlowInputTests
{
    private const int Run = 300_000;

    [Theory]
    [InlineData("\n")]
    [InlineData(" \r\n")]
    [InlineData("\t")]
    public void Leading_white_space_does_not_change_the_result(string space)
    {
        Assert.Empty(Samples.Compile(Repeat(space) + Samples.Example.Text).Diagnostics);
        Assert.Contains(
            "YAML",
            Assert.Single(Samples.Compile(Repeat(space) + "# x\nname: orders").Diagnostics).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("""  "postgres": { "parameters": { "application_name": "://RUN" } }""", "a:")]
    [InlineData("""  "postgres": { "parameters": { "archive_mode": "on", "archive_command": "echo RUN\nx" } }""", " ")]
    [InlineData("""  "postgres": { "roles": [{ "name": "app", "settings": { "app.url": "://RUN" } }] }""", "a:")]
    [InlineData("""  "patroni": { "image": "aRUN/" }""", ":pg17")]
    [InlineData("""  "etcd": { "image": "aRUN/a:1" }""", ":3.5.1-")]
    [InlineData("""  "pgbouncer": { "image": "RUNa:1" }""", "zalando/")]
    public void A_long_value_exhausts_no_pattern(string setting, string piece)
    {
        string text =
            $$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{setting.Replace("RUN", Repeat(piece), StringComparison.Ordinal)}} }""";

        Assert.DoesNotContain(Samples.Compile(text).Diagnostics, static d => d.Rule == BuildRules.InternalError);
    }

    [Fact]
    public void Unclosed_comments_are_read_once() => Assert.NotNull(Assert.Single(SqlStatement.Split(Repeat("/* "))).Unclosed);

    /// <summary>Counted in allocated bytes, which do not depend on the machine.</summary>
    [Theory]
    [InlineData("roles", """{ "name": "r#", "memberOf": ["rNEXT"] }""")]
    [InlineData("roles", """{ "name": "role_#", "memberOf": ["role_x#"] }""")]
    [InlineData("hba", "\"hostssl d# r# samenet reject\"")]
    public void A_list_of_double_length_costs_about_twice_as_much(string list, string item)
    {
        Cost(10);
        (long one, long two) = (Cost(1000), Cost(2000));

        Assert.True(two < 2.5 * one, $"{one} bytes, then {two}");

        long Cost(int count)
        {
            IEnumerable<string> items = Enumerable
                .Range(0, count)
                .Select(i => item.Replace("#", $"{i}", StringComparison.Ordinal).Replace("NEXT", $"{i + 1}", StringComparison.Ordinal));
            string text = $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "{{list}}": [{{string.Join(',', items)}}] } }""";
            long before = GC.GetAllocatedBytesForCurrentThread();
            Samples.Compile(text);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void Every_regular_expression_has_a_timeout_or_cannot_backtrack()
    {
        // A construction, or a static method that takes a pattern, up to the end of its statement or attribute.
        var use = new Regex(
            @"(new Regex\(|Regex\??(\[\])? \w+ =\s*\[?\s*new\(|Regex \w+\(.*\) =>\s*new\("
                + @"|\bRegex\.(?!Escape)\w+\(|\[GeneratedRegex\()[\s\S]*?[;\]]\r?\n"
        );
        string[] uses =
        [
            .. Directory
                .EnumerateFiles(Path.Combine(Samples.Root, "src"), "*.cs", SearchOption.AllDirectories)
                .Where(static f => !f.Split(Path.DirectorySeparatorChar).Contains("obj"))
                .SelectMany(f => use.Matches(File.ReadAllText(f)).Select(m => $"{Path.GetFileName(f)}: {m.Value}")),
        ];

        Assert.Contains(uses, static u => u.StartsWith("Patterns.cs", StringComparison.Ordinal));
        Assert.All(uses, static u => Assert.Matches("matchTimeout|NonBacktracking", u));
    }

    private static string Repeat(string piece) => string.Concat(Enumerable.Repeat(piece, Run));
}
