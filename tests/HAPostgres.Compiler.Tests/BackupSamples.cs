using Xunit;

namespace HAPostgres;

/// <summary>Compiles a manifest of three hosts with more in it.</summary>
internal static class BackupSamples
{
    private const string Rest = """ "name": "orders", "hosts": ["a", "b", "c"] """;

    public static ClusterTopology Compiled(string block)
    {
        CompilationResult result = Compile(block);
        Assert.Empty(result.Diagnostics);
        return result.Topology!;
    }

    public static CompilationResult Compile(string block, string rest = Rest) => Samples.Compile($"{{ {rest} {block} }}");
}
