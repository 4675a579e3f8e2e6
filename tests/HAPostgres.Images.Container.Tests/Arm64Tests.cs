namespace HAPostgres.Images.Tests;

/// <summary>The arm64 images, under emulation.</summary>
public class Arm64Tests
{
    [LongTheory]
    [InlineData("patroni")]
    [InlineData("cli")]
    [InlineData("etcd")]
    [InlineData("pgbouncer")]
    [InlineData("haproxy")]
    [InlineData("metrics")]
    [InlineData("prometheus")]
    public async Task The_image_builds_and_its_programs_start(string name)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "Registering the emulator requires root.");
        Assert.SkipWhen(Directory.Exists("/sys/class/net/docker0"), "A second Docker Engine would remove the bridge docker0.");

        (int code, string output) = await Tool.Run("bash", ["build/arm64.sh", name], timeout: TimeSpan.FromHours(2));

        Assert.True(code == 0, output);
        Assert.Contains($"{name} started on arm64", output, StringComparison.Ordinal);
    }
}
