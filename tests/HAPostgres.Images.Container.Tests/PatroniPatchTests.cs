namespace HAPostgres.Images.Tests;

/// <summary>The changes to Patroni, also on the versions of it whose images are not built for every run of the tests.</summary>
public class PatroniPatchTests
{
    [Fact]
    public async Task Requests_to_etcd_are_sent_without_delay()
    {
        (int code, string output) = await ToolImage.Run(
            Example.Topology.Patroni.Image,
            """
            python3 - <<'END'
            import socket
            from types import SimpleNamespace as Settings
            from patroni.dcs.etcd3 import Etcd3
            with socket.socket() as connection:
                Etcd3.set_socket_options(Settings(ttl=20, loop_wait=5, _retry=Settings(deadline=5)), connection, None)
                print(connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY))
            END
            """,
            new Dictionary<string, string>()
        );
        Assert.Equal((0, "1"), (code, output.Trim()));
    }

    [Fact]
    public async Task Each_patch_has_a_test_that_passes_in_the_image()
    {
        (int code, string output) = await Run("cd /test && python3 -m unittest --verbose test_patroni_patches");

        Assert.True(code == 0, output);
        Assert.All(Names, name => Assert.Contains($"test_{name.Replace('-', '_')} ", output, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("4.2")]
    [InlineData("4.10")]
    public async Task An_unknown_release_series_fails_the_build(string series)
    {
        (int code, string output) = await Run(
            $"""mkdir /tmp/patroni && echo '__version__ = "{series}.0"' >/tmp/patroni/version.py && bash /test/patch-patroni.sh /tmp"""
        );

        Assert.Equal(1, code);
        Assert.Contains($"expected one variant of 01-addresses for {series}, found 0", output, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData("bookworm")]
    [InlineData("trixie")]
    [InlineData("forky")]
    public async Task Every_test_fails_on_the_Debian_package_and_passes_after_patching(string suite)
    {
        (int code, string output) = await Run(
            $"""
            set -eu
            cd "$(mktemp -d)"
            # The container cannot switch to apt's user, and a mirror of Debian testing can have an expired index.
            echo 'APT::Sandbox::User "root"; Acquire::Check-Valid-Until "false";' >/etc/apt/apt.conf.d/test
            apt-get update >/dev/null
            apt-get download patch >/dev/null
            sed -i "s/^Suites: .*/Suites: {suite}/; /^\$/,\$d" /etc/apt/sources.list.d/debian.sources
            apt-get update >/dev/null
            apt-get download patroni/{suite} >/dev/null
            for package in *.deb; do dpkg-deb --extract "$package" .; done
            export PATH=$PATH:$PWD/usr/bin PYTHONPATH=/test:$PWD/usr/lib/python3/dist-packages
            python3 -m unittest test_patroni_patches 2>&1 | tail -n 1
            cp -R usr/lib/python3/dist-packages changed
            sed -i 's/for opt in keepalive/for option in keepalive/' changed/patroni/utils.py
            if bash /test/patch-patroni.sh changed; then exit 1; fi
            bash /test/patch-patroni.sh usr/lib/python3/dist-packages
            python3 -m unittest test_patroni_patches
            """,
            "--network",
            "host",
            "--user",
            "root"
        );
        Assert.True(code == 0, output);
        Assert.Contains("05-tcp-nodelay.patch does not apply", output, StringComparison.Ordinal);
        Assert.Contains($"FAILED (failures={Names.Count()})", output, StringComparison.Ordinal);
    }

    private static string Folder => Path.Combine(Example.Root, "templates/images/patroni/patches");

    private static IEnumerable<string> Names =>
        Directory.GetFiles(Folder, "*.patch").Select(static f => Path.GetFileName(f).Split('.')[0]).Distinct();

    private static Task<(int Code, string Output)> Run(string script, params string[] options) =>
        ToolImage.Run(
            BackupContainer.Image(17),
            script,
            Directory
                .GetFiles(Folder)
                .Append(Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/test_patroni_patches.py"))
                .ToDictionary(static f => $"/test/{Path.GetFileName(f)}", File.ReadAllText),
            options
        );
}
