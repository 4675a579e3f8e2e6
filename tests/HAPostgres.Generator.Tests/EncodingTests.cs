using System.Text;
using Microsoft.CodeAnalysis;
using Xunit;

namespace HAPostgres.Generator;

/// <summary>The generator uses the text that Roslyn has decoded.</summary>
public class EncodingTests
{
    [Fact]
    public void Invalid_bytes_are_an_error_only_in_a_value()
    {
        Diagnostic error = Assert.Single(Run([0xFC]).Diagnostics);

        Assert.Equal(("HAPG0001", new(2, 1)), (error.Id, error.Location.GetLineSpan().StartLinePosition));
        Assert.DoesNotContain(Run([.. "ü"u8]).Diagnostics, static d => d.Severity == DiagnosticSeverity.Error);
    }

    private static GeneratorRunResult Run(byte[] value)
    {
        byte[] content =
        [
            .. "// "u8,
            0xFC,
            .. "\n{ \"name\": \"x\", \"hosts\": [{ \"name\": \"a\", \"failureDomain\":\n\""u8,
            .. value,
            .. "\" }] }"u8,
        ];
        return new Project().With("/repo/cluster.hapg.json", Encoding.UTF8.GetString(content)).Run();
    }
}
