using Xunit;

namespace HAPostgres.Build;

/// <summary>The results that build/test-part.sh records. A shell function replaces <c>dotnet</c>.</summary>
public sealed class TestPartTests : IDisposable
{
    private const string Script = """
        cp "$1"/build/{test-part.sh,test-output.sh,test-results.awk,tested-commit.sh} build
        echo 'sites Runtime Bucket*' >build/test-parts.txt
        git init --quiet && git add build && git -c user.name=test -c user.email=test@example.com commit --quiet --message test
        export output=$2 exit_code=$3
        dotnet() {
          if [[ $2 == --record ]]; then printf '%s\n' "${@:3}" >recorded; else echo "$output" && return "$exit_code"; fi
        }
        export -f dotnet
        build/test-part.sh sites
        """;

    private readonly ThrowAwayFolder _folder = new();

    [Theory]
    [InlineData("  failed: 0\n  succeeded: 7\n  skipped: 0", 0, 0, "7 passed, 0 failed, 0 skipped")]
    [InlineData("  failed: 1\n  succeeded: 7\n  skipped: 0", 2, 2, "7 passed, 1 failed, 0 skipped")]
    [InlineData("  failed: 0\n  succeeded: 7\n  skipped: 0", 134, 134, "7 passed, 1 failed, 0 skipped")]
    [InlineData("skipped A.Test\n  needs root\nSummary\n  succeeded: 7\n  skipped: 1", 0, 0, "7 passed, 0 failed, 1 skipped (needs root)")]
    [InlineData("skipped A.Test\n  needs root\nSummary\n  succeeded: 0\n  skipped: 1", 0, 1, "0 passed, 1 failed, 1 skipped (needs root)")]
    [InlineData("  failed: 0\n  succeeded: 0\n  skipped: 0", 0, 1, "0 passed, 1 failed, 0 skipped")]
    public void A_line_passes_only_if_a_test_passed_and_nothing_failed(string output, int testExitCode, int exitCode, string details)
    {
        Directory.CreateDirectory(_folder.PathOf("build"));

        var run = _folder.Execute("bash", "-ec", Script, "bash", Repository.Root, output, $"{testExitCode}");

        string[] recorded = _folder.Read("recorded").Split('\n');
        string commit = _folder.Git("rev-parse", "--short=9", "HEAD").Trim();
        Assert.Equal(exitCode, run.ExitCode);
        Assert.Equal(["Runtime Bucket*", $"{exitCode}", commit], recorded[..3]);
        Assert.Equal(details, recorded[4]);
    }

    public void Dispose() => _folder.Dispose();
}
