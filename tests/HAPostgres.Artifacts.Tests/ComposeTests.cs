using HAPostgres.Artifacts.Compose;

namespace HAPostgres.Artifacts.Tests;

public class ComposeTests
{
    public static TheoryData<object, string> Values =>
        new()
        {
            { "cost 5$, not $HOME", "\"cost 5$$, not $$HOME\"" },
            { TimeSpan.Zero, "\"0s\"" },
            { TimeSpan.FromSeconds(90), "\"90s\"" },
            { TimeSpan.FromMilliseconds(1500), "\"1500ms\"" },
            { new MemorySize(0), "\"0B\"" },
            { new MemorySize(1023), "\"1023B\"" },
            { new MemorySize(1536L << 20), "\"1536MB\"" },
            { new MemorySize(3L << 50), "\"3072TB\"" },
            { 0.125m, "\"0.125\"" },
            { 4m, "\"4\"" },
            { UnixFileMode.UserRead, "0400" },
            { UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead, "0444" },
        };

    [Theory]
    [MemberData(nameof(Values))]
    public void A_value_is_spelled_as_docker_reads_it(object value, string spelling) =>
        Assert.Equal(spelling + "\n", YamlText.Of(value, ComposeValues.Write));
}
