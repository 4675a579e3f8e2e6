namespace HAPostgres.Images.Tests;

/// <summary>images/build.sh says which images lack security updates.</summary>
public class ImageUpdateTests
{
    /// <summary>Stands in for apt-get in a container: what it answers depends on the day.</summary>
    private const string AptGet = """
        [[ $* != *update* ]] || exit 0
        echo 'Inst libssl3t64 [3.5.4-1~deb13u1] (3.5.4-1~deb13u2 Debian-Security:13/stable-security [amd64])'
        echo 'Inst tzdata [2025b-4+deb13u1] (2025c-0+deb13u1 Debian:13.3/stable [all])'
        echo 'Inst haproxy [3.2.25-1] (3.2.26-1 Debian:testing [amd64])'
        echo 'Inst libnew1 (1.0-1 Debian:testing [amd64])'
        echo 'Conf libssl3t64 (3.5.4-1~deb13u2 Debian-Security:13/stable-security [amd64])'
        """;

    [LongFact]
    public async Task Packages_with_security_updates_are_named_and_others_are_not()
    {
        const string Tag = "test-updates";
        await ToolImage.Find($"hapostgres/etcd:{ProductVersion.Text}");
        string container = $"hapostgres-{Guid.NewGuid():n}";
        string script = $"cat >/usr/local/sbin/apt-get <<'END'\n#!/usr/bin/env bash\n{AptGet}\nEND\nchmod 0755 /usr/local/sbin/apt-get";
        string[] run = ["run", "--name", container, "--network", "none", "--user", "0:0", "--entrypoint", "bash"];
        await ToolImage.Docker([.. run, $"hapostgres/etcd:{ProductVersion.Text}", "-c", script]);
        await ToolImage.Docker("commit", container, $"hapostgres/etcd:{Tag}");
        await ToolImage.Docker("rm", container);
        try
        {
            (int code, string output) = await Updates(Tag, "host");

            Assert.Equal(1, code);
            Assert.EndsWith(" security updates: libssl3t64, haproxy\n", output, StringComparison.Ordinal);
        }
        finally
        {
            await ToolImage.Docker("image", "rm", $"hapostgres/etcd:{Tag}");
        }
    }

    [LongFact]
    public async Task Without_an_answer_of_the_package_servers_updates_are_not_reported_as_none()
    {
        await ToolImage.Find($"hapostgres/etcd:{ProductVersion.Text}");

        (int code, string output) = await Updates(ProductVersion.Text, "none");

        Assert.Equal(1, code);
        Assert.Contains($"etcd:{ProductVersion.Text} for updates:", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Images_with_newer_packages_need_a_new_tag()
    {
        (int code, string output) = await ToolImage.Command("bash", ["images/build.sh", "--no-cache", "etcd"]);

        Assert.Equal(1, code);
        Assert.Contains("--no-cache requires", output, StringComparison.Ordinal);
    }

    private static Task<(int Code, string Output)> Updates(string tag, string network) =>
        ToolImage.Command("bash", ["images/build.sh", "--tag", tag, "--network", network, "--updates", "etcd"]);
}
