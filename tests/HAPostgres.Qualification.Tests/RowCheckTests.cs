using Xunit.Sdk;

namespace HAPostgres.Qualification;

public sealed class RowCheckTests
{
    private static readonly Attempt[] s_attempts =
    [
        new(1, default, default, Outcome.Acknowledged),
        new(2, default, default, Outcome.Unknown),
        new(3, default, default, Outcome.Refused),
    ];

    [Theory]
    [InlineData(new long[] { 1 }, null)]
    [InlineData(new long[] { 1, 2 }, null)]
    [InlineData(new long[] { 2 }, "acknowledged rows are missing: 1, starting with 1")]
    [InlineData(new long[] { 1, 2, 2 }, "rows are present twice: 1, starting with 2")]
    [InlineData(new long[] { 1, 3 }, "rows must not be present: 1, starting with 3")]
    public void Missing_duplicate_and_rejected_rows_fail_the_check(long[] rows, string? problem) =>
        Assert.Equal(problem, ((XunitException?)Record.Exception(() => ContinuousWriter.Compare(s_attempts, rows)))?.Message);
}
