using Xunit;

namespace HAPostgres.Cluster.Manual;

public class GuideStepTests
{
    private const string Page = """
        # Title

        ## Repair

        1. Run it:

           ```console
           node2# hapg deploy \
               --yes
           [  1.0s] step 1 of …
           …
           [  7.4s] deployed: orders is ready
           ```

        """;

    [Theory]
    [InlineData("[ 12.5s] step 3 of 4: restart\nother\n[103.0s] deployed: orders is ready\n", null)]
    [InlineData("[  1.0s] step 1 of 4\n[  7.4s] deployed: orders is not ready\n", "[  7.4s] deployed: orders is ready")]
    [InlineData("[  7.4s] deployed: orders is ready\n[  1.0s] step 1 of 4\n", "[  7.4s] deployed: orders is ready")]
    public void Shown_output_may_differ_only_in_numbers_spacing_and_omissions(string output, string? missing)
    {
        GuideStep step = Assert.Single(GuideStep.Parse(Page));

        Assert.Equal(("Repair", "node2", "hapg deploy \\\n    --yes"), (step.Heading, step.Hosts, step.Command));
        Assert.Equal(missing, step.FindMissing(output));
    }
}
