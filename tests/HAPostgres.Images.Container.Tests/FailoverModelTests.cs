namespace HAPostgres.Images.Tests;

/// <summary>Checks tests/model/failover.pml exhaustively with spin.</summary>
public class FailoverModelTests
{
    private const string Three = "-DN=3 -DCLAIMS=2 -DCHANGES=2 -DWIPES=1";
    private const string Five = "-DN=5 -DCLAIMS=1 -DATTEMPTS=1 -DCHANGES=1 -DWIPES=0";

    [Theory]
    [InlineData(Three)]
    [LongData(Five)]
    public async Task No_order_of_events_loses_an_acknowledged_commit(string bounds)
    {
        string output = await Check(bounds);

        Assert.Contains("errors: 0", output, StringComparison.Ordinal);
        Assert.DoesNotMatch("not completed|too small", output);
    }

    [Theory]
    [InlineData(Three, "CATCHING_UP")]
    [InlineData(Three, "DETACHING")]
    [LongData(Three, "CONDITIONS")]
    [LongData(Three, "FAILSAFE_SCREENING")]
    [LongData(Three, "FENCING")]
    [LongData(Three, "SCREENING")]
    [LongData(Three, "SUPERSEDING")]
    [LongData(Three, "WITHDRAWAL")]
    [LongData(Five, "CATCHING_UP")]
    public async Task A_commit_is_lost_without_a_safeguard(string bounds, string safeguard) =>
        Assert.Contains("assertion violated", await Check($"{bounds} -DWITHOUT_{safeguard}"), StringComparison.Ordinal);

    private static async Task<string> Check(string options)
    {
        string script = $"""
            cd "$(mktemp -d)"
            trap 'rm -r "$PWD"' EXIT
            cp "$0" .
            spin {options} -a failover.pml
            gcc -O2 -w -DSAFETY -DNOFAIR -DNOREDUCE -o pan pan.c
            ./pan -n -w24
            """;
        (int code, string output) = await Tool.Run("bash", ["-ec", script, Path.Combine(Example.Root, "tests/model/failover.pml")]);
        Assert.True(code == 0, output);
        return output;
    }
}
