using Xunit;

namespace HAPostgres;

public class SamplePipelineTests
{
    [Fact]
    public void A_pull_request_gets_no_runner_or_secret_of_production()
    {
        IEnumerable<string> workflows = Directory.GetFiles(Path.Combine(Samples.Root, "docs", "samples"), "*.yml").Select(File.ReadAllText);

        string check = Assert.Single(workflows, static w => w.Contains("pull_request", StringComparison.Ordinal));

        Assert.DoesNotMatch(@"self-hosted|secrets\.|environment:|ssh://", check);
    }
}
