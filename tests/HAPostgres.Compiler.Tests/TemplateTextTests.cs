using Xunit;

namespace HAPostgres;

/// <summary>Swarm evaluates templates in the paths of mounts.</summary>
public class TemplateTextTests
{
    [Theory]
    [InlineData("/data/{{.Node.ID}}", false)]
    [InlineData("/data/{{", false)]
    [InlineData("/data/{a}/{", true)]
    public void A_directory_cannot_contain_a_template(string directory, bool accepted) =>
        Assert.All(
            [
                $$""" "patroni": { "dataDirectory": "{{directory}}" } """,
                $$""" "backup": { "repositories": [{ "host": "c", "directory": "{{directory}}" }] } """,
            ],
            section =>
                Assert.Equal(
                    !accepted,
                    Samples
                        .Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{section}} }""")
                        .Diagnostics.Any(static d =>
                            d.Rule.Id == "HAPG0006" && d.Message.Contains("absolute path", StringComparison.Ordinal)
                        )
                )
        );
}
