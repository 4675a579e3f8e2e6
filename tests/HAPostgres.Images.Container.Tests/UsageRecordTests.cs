namespace HAPostgres.Images.Tests;

public class UsageRecordTests
{
    [Fact]
    public async Task A_container_keeps_one_record_of_its_own_control_group() =>
        Assert.Matches(@"^haproxy,\d+,[1-9]\d*,[1-9]\d+\s*$", await RecordAsync("record-usage haproxy"));

    [Fact]
    public async Task Version_2_of_control_groups_is_read_without_the_inactive_cache()
    {
        const string Files = """
            cd /sys/fs/cgroup && chmod 700 .
            printf 'usage_usec 5\nuser_usec 3\n' >cpu.stat
            printf 'anon 1\ninactive_file 300\nactive_file 20\n' >memory.stat
            echo 1000 >memory.current
            """;
        Assert.Matches(@"^haproxy,\d+,,700\s*$", await RecordAsync(Files, "--tmpfs", "/sys/fs/cgroup:uid=999"));
    }

    [Fact]
    public async Task A_pipe_in_the_place_of_a_record_is_not_opened() =>
        Assert.Matches(@"^haproxy,\d+,,\d+\s*$", await RecordAsync("mkfifo /run/hapg-usage/haproxy,x"));

    private static async Task<string> RecordAsync(string before, params string[] options)
    {
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/haproxy:{ProductVersion.Text}",
            $"set -e\n{before}\nrecord-usage haproxy\nls /run/hapg-usage",
            new Dictionary<string, string>(),
            options
        );
        Assert.True(code == 0, output);
        return output;
    }
}
