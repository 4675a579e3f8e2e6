namespace HAPostgres.Artifacts.Tests.Tools;

/// <summary>The changes to Patroni, also on the versions of it whose images are not built for every run of the tests.</summary>
[Trait("Category", "Tools")]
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

    [LongTheory]
    [InlineData("bookworm")]
    [InlineData("forky")]
    public async Task Patroni_can_be_changed_in_the_Debian_release_(string suite)
    {
        string folder = Path.Combine(Example.Root, "templates/images/patroni/patches");
        (int code, string output) = await ToolImage.Run(
            Example.Topology.Patroni.Image,
            $"""
            set -eu
            sed -i "s/^Suites: .*/Suites: {suite}/; /^\$/,\$d" /etc/apt/sources.list.d/debian.sources
            cd "$(mktemp -d)"
            # No capability to become apt's own user; and a mirror may be older than the index of a release that still changes.
            echo 'APT::Sandbox::User "root"; Acquire::Check-Valid-Until "false";' >/etc/apt/apt.conf.d/test
            apt-get update >/dev/null
            apt-get download patroni/{suite} >/dev/null
            dpkg-deb --extract patroni_*.deb .
            cp /test/hapostgres_handover.py usr/lib/python3/dist-packages/
            bash /test/patch-patroni.sh usr/lib/python3/dist-packages
            """,
            Directory.GetFiles(folder).ToDictionary(static f => $"/test/{Path.GetFileName(f)}", File.ReadAllText),
            "--network",
            "host",
            "--user",
            "root"
        );
        Assert.True(code == 0, output);
    }
}
