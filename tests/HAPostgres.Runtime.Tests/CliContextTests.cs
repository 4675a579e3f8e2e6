using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Images;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class CliContextTests
{
    [Theory]
    [InlineData("linux-x64", "linux/amd64", "precompiled")]
    [InlineData("linux-x64", "linux/arm64", "portable")]
    [InlineData("win-x64", "linux/amd64", "portable")]
    public void The_image_gets_a_build_that_runs_on_its_platform(string runtime, string platform, string expected) =>
        ImageSupplyTests.Run(
            async (cluster, images) =>
            {
                DirectoryInfo tool = Directory.CreateTempSubdirectory("hapostgres-");
                File.WriteAllText($"{tool}/hapg.deps.json", $$"""{ "name": ".NETCoreApp,Version=v10.0/{{runtime}}", "signature": "" }""");
                File.WriteAllText($"{tool}/hapg.dll", "precompiled");
                File.WriteAllText($"{tool.CreateSubdirectory("portable")}/hapg.dll", "portable");
                using CommandContext context = cluster.Open(InMemoryRun.Manifest);
                using CliContext cli = new(images, context.Artifacts.File("images"));

                string staged = await cli.StageAsync(tool.FullName, platform, CancellationToken.None);
                tool.Delete(recursive: true);

                Assert.Equal([expected], Directory.GetFiles(staged, "hapg.dll", SearchOption.AllDirectories).Select(File.ReadAllText));
            }
        );
}
