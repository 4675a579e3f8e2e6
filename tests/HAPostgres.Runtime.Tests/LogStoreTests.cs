using System.Text.RegularExpressions;
using HAPostgres.Runtime.Status.Logs;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The sample configurations for Fluent Bit and Vector. Their regular expressions have the same meaning in .NET.</summary>
public class LogStoreTests
{
    private static readonly string s_samples = string.Concat(
        Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "samples")).Select(File.ReadAllText)
    );

    /// <summary>What begins so and ends with the quote.</summary>
    private static List<Regex> Expressions(string begin)
    {
        List<Regex> found =
        [
            .. Regex.Matches(s_samples, $"'/?({Regex.Escape(begin)}.+?)/?'").Select(static m => new Regex(m.Groups[1].Value)),
        ];
        Assert.Equal(2, found.Count);
        return found;
    }

    [Theory]
    [MemberData(nameof(LogsTests.Lines), MemberType = typeof(LogsTests))]
    [MemberData(nameof(LogsTests.ProxyLines), MemberType = typeof(LogsTests))]
    public void A_line_has_the_severity_that_logs_gives_it(string text, string? level)
    {
        bool ofProxy = LogsTests.ProxyLines.Any(l => l.Data.Item1 == text);
        Assert.All(Expressions("(?i)^"), expression =>
        {
            Match match = expression.Match(text);
            string? found = LogLevels.All.SingleOrDefault(l => match.Groups[l].Success);
            Assert.Equal(level, found ?? (ofProxy ? LogLevels.Info : null));
        });
    }

    [Theory]
    [InlineData("\tWHERE id = 1")]
    [InlineData("")]
    [InlineData("2026-12-24 10:00:00.123 UTC [71] shop@shop STATEMENT:  SELECT 1")]
    [InlineData("2026-12-24 10:00:00.123 UTC [71] DETAIL:  The failed archive command was: cp")]
    [InlineData("Traceback (most recent call last):")]
    [InlineData("  File \"/usr/lib/python3/dist-packages/patroni/ha.py\", line 1, in run_cycle")]
    [InlineData("urllib3.exceptions.ReadTimeoutError: none")]
    public void What_goes_on_is_no_entry_of_its_own(string text) =>
        Assert.All(Expressions(@"^(?:\s|"), expression => Assert.Matches(expression, text));

    [Theory]
    [MemberData(nameof(LogsTests.Lines), MemberType = typeof(LogsTests))]
    [MemberData(nameof(LogsTests.ProxyLines), MemberType = typeof(LogsTests))]
    public void A_message_is_an_entry_of_its_own(string text, string? level) =>
        Assert.All(Expressions(@"^(?:\s|"), expression => Assert.False(expression.IsMatch(text), level));

    [Fact]
    public void They_choose_by_the_label_that_services_have() =>
        Assert.Contains($"include_labels: [\"{StackLabels.Namespace}=orders\"]", s_samples, StringComparison.Ordinal);
}
