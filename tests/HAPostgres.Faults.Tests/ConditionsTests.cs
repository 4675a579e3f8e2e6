using HAPostgres.Faults.Results;
using Xunit;

namespace HAPostgres.Faults;

public class ConditionsTests
{
    [Theory]
    [InlineData("HEAD", true)]
    [InlineData("HEAD-dirty", false)]
    [InlineData("86ee1f2b", false)]
    public async Task A_comparison_resumes_only_with_runs_of_the_same_product(string commit, bool resumes)
    {
        Conditions current = new("HEAD", Cores: 2, MemoryGigabytes: 24, Kernel: "7.3");

        Assert.Equal(resumes, await (current with { Commit = commit }).HasProductOfAsync(current));
    }
}
