namespace HAPostgres.Images.Tests;

/// <summary>The pinned Patroni release and its patches.</summary>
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

    [Theory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public async Task Each_patch_has_a_test_that_passes_in_the_image(int version)
    {
        (int code, string output) = await Run(version, "cd /test && python3 -m unittest --verbose test_patroni_patches");

        Assert.True(code == 0, output);
        Assert.All(Names, name => Assert.Contains($"test_{name.Replace('-', '_')} ", output, StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public async Task Every_image_holds_the_same_release(int version)
    {
        (int code, string output) = await Run(version, "patroni --version && patronictl --help >/dev/null && apt-mark showhold");

        Assert.Equal((0, "patroni 4.1.5\npatroni"), (code, output.Trim()));
    }

    [LongFact]
    public async Task The_build_for_Debian_12_knows_the_snapshot_archive()
    {
        await ToolImage.Find(BackupContainer.Image(15));
        const string Script = """
            image=$(docker build -q --network host --build-arg DEBIAN=bookworm --target patroni-package -f "$0/patroni/Dockerfile" "$0")
            docker run --rm --network none "$image" apt-config dump Acquire::Snapshots::URI::Origin::Debian
            """;

        Assert.Contains(
            "@SNAPSHOTID@",
            (await ToolImage.Command("bash", ["-ec", Script, $"{Example.Root}/images"])).Output,
            StringComparison.Ordinal
        );
    }

    [LongFact]
    public async Task The_snapshot_archive_supplies_a_superseded_package_if_its_checksum_matches()
    {
        (int code, string output) = await RunWithApt(
            """
            bash /test/fetch-patroni.sh "$PWD/original"
            # A proxy that has only the archive's URL.
            host=$(apt-config dump Acquire::Snapshots::URI::Origin::Debian | cut -d / -f 3)
            archived=http:/$host/file/$(sha1sum <original.deb | cut -c 1-40)
            install -D original.deb "$archived"
            coproc python3 -u -m http.server --bind 127.0.0.1 0
            read -r _ _ _ _ _ port _ <&"${COPROC[0]}"
            export http_proxy=http://127.0.0.1:$port
            bash /test/fetch-patroni.sh "$PWD/archived"
            diff --recursive original archived
            echo >>"$archived"
            if bash /test/fetch-patroni.sh "$PWD/changed"; then exit 1; fi
            test ! -e changed
            """
        );

        Assert.True(code == 0, output);
        Assert.Contains("Hash Sum mismatch", output, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Every_test_fails_on_the_Debian_package_and_passes_after_patching()
    {
        (int code, string output) = await RunWithApt(
            """
            bash /test/fetch-patroni.sh "$PWD/package"
            cd package
            apt-get download patch >/dev/null
            dpkg-deb --extract patch_*.deb .
            export PATH=$PATH:$PWD/usr/bin PYTHONPATH=/test:$PWD/usr/lib/python3/dist-packages
            python3 -m unittest test_patroni_patches 2>&1 | tail -n 1
            cp -R usr/lib/python3/dist-packages changed
            sed -i 's/for opt in keepalive/for option in keepalive/' changed/patroni/utils.py
            if bash /test/patch-patroni.sh changed; then exit 1; fi
            bash /test/patch-patroni.sh usr/lib/python3/dist-packages
            python3 -m unittest test_patroni_patches
            """
        );
        Assert.True(code == 0, output);
        Assert.Contains("05-tcp-nodelay.patch does not apply", output, StringComparison.Ordinal);
        Assert.Matches(@"(?s)FAILED \(failures=(\d+)\).*\nRan \1 tests", output);
    }

    private static string Folder => Path.Combine(Example.Root, "images/patroni/patches");

    private static IEnumerable<string> Names =>
        Directory.GetFiles(Folder, "*.patch").Select(static f => Path.GetFileNameWithoutExtension(f));

    private static Task<(int Code, string Output)> RunWithApt(string script) =>
        Run(
            17,
            $"""
            set -eu
            cd "$(mktemp -d)"
            # The container cannot switch to apt's user.
            echo 'APT::Sandbox::User "root";' >/etc/apt/apt.conf.d/test
            apt-get update >/dev/null
            {script}
            """,
            "--network",
            "host",
            "--user",
            "root"
        );

    private static Task<(int Code, string Output)> Run(int version, string script, params string[] options) =>
        ToolImage.Run(
            BackupContainer.Image(version),
            script,
            Directory
                .GetFiles(Folder)
                .Append(Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/test_patroni_patches.py"))
                .ToDictionary(static f => $"/test/{Path.GetFileName(f)}", File.ReadAllText),
            options
        );
}
