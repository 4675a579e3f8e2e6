using System.Text;
using Microsoft.CodeAnalysis;
using Xunit;

namespace HAPostgres.Generator;

/// <summary>If a file is not valid UTF-8, Roslyn falls back to a code page or to UTF-8 with replacement characters.</summary>
public class EncodingTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Invalid_bytes_are_an_error_only_in_a_value(bool codePage)
    {
        Encoding fallback = codePage ? Encoding.Latin1 : new UTF8Encoding();

        Diagnostic error = Assert.Single(Run([0xFC], fallback).Diagnostics);

        Assert.Equal(("HAPG0001", new(2, 1)), (error.Id, error.Location.GetLineSpan().StartLinePosition));
        Assert.DoesNotContain(Run([.. "ü"u8], fallback).Diagnostics, static d => d.Severity == DiagnosticSeverity.Error);
    }

    private static GeneratorRunResult Run(byte[] value, Encoding encoding)
    {
        byte[] content =
        [
            .. "// "u8,
            0xFC,
            .. "\n{ \"name\": \"x\", \"hosts\": [{ \"name\": \"a\", \"failureDomain\":\n\""u8,
            .. value,
            .. "\" }] }"u8,
        ];
        return new Project().With("/repo/cluster.hapg.json", encoding.GetString(content), encoding: encoding).Run();
    }
}
