using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Status.Queries;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class QueryReportTests
{
    [Theory]
    [InlineData("ALTER ROLE a PASSWORD 'se''cret' LOGIN", "ALTER ROLE a PASSWORD '...' LOGIN")]
    [InlineData(@"ALTER ROLE a PASSWORD E'se\'cret' LOGIN", "ALTER ROLE a PASSWORD E'...'")]
    [InlineData("ALTER ROLE a PASSWORD $x$secret$x$", "ALTER ROLE a PASSWORD '...'")]
    [InlineData("SELECT dblink('password=truncat", "SELECT dblink('...'")]
    [InlineData("-- it's secret\nSELECT /* it's */ \"it's\", 'secret'", "SELECT \"it's\", '...'")]
    [InlineData("SELECT /* /* */ ' */ 'secret'", "SELECT")]
    [InlineData("SELECT a$b - 1 / 2\r\n\tFROM t WHERE c = $1", "SELECT a$b - 1 / 2 FROM t WHERE c = $1")]
    public void Constants_and_comments_are_removed(string sql, string expected) => Assert.Equal(expected, QueryText.Redact(sql));

    [Fact]
    public void Each_session_of_a_queue_or_a_deadlock_is_listed_once() =>
        Assert.Equal(
            [(1, 0), (2, 1), (4, 2), (3, 1), (6, 0), (7, 1), (8, 0)],
            QueryReport
                .Chains([Of(4, 2, 3), Of(2, 1), Of(3, 1, 2), Of(1), Of(5), Of(6, 7), Of(7, 6), Of(8, 99)])
                .Select(static s => (s.Pid, s.Depth))
        );

    [Fact]
    public void Text_cannot_control_the_terminal_and_a_failed_read_is_unknown()
    {
        using StringWriter output = new();
        Session session = new(1, "a\nb", "[red]", "{0}", "active", 1, [], "TABLE \"\e[2J\u202e\"");

        QueriesOutput.Show(new Reporter(json: false, output, output, redirected: true), new(null, [], session, ["statements: timeout"]));

        Assert.All(["unknown", @"[red]@a\u000ab ({0})", @"\u001b[2J\u202e"], text =>
            Assert.Contains(text, $"{output}", StringComparison.Ordinal)
        );
    }

    private static Session Of(int pid, params int[] blockers) => new(pid, "shop", "shop", "", "active", 1, blockers, "");
}
