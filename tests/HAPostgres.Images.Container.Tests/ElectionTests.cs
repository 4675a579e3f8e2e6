namespace HAPostgres.Images.Tests;

public class ElectionTests
{
    [Theory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public async Task The_member_with_the_newest_history_is_selected(int version)
    {
        string tests = File.ReadAllText(Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/test_election.py"));

        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg{version}",
            "python3 /usr/local/bin/election check && python3 /tests/test_election.py 2>&1",
            new Dictionary<string, string> { ["/tests/test_election.py"] = tests },
            ["--tmpfs", "/tmp:exec,mode=1777"]
        );

        Assert.True(code == 0 && output.TrimEnd().EndsWith("OK", StringComparison.Ordinal), output);
    }

    [Fact]
    public async Task The_election_is_skipped_only_if_etcd_has_the_record()
    {
        const string Script = """
            etcd() {
              curl -sS --fail --retry 60 --retry-delay 1 --retry-all-errors --cacert /run/secrets/ca.crt \
                --cert /run/secrets/internal-client.crt --key /run/secrets/internal-client.key \
                "https://localhost:2379/v3/kv/$1" --data "{\"key\":\"$(printf "$2" | base64)\"}" &>/dev/null
            }
            try() { echo "$1:" $(PATH=/tmp:$PATH; bash /usr/local/bin/elect wait; bash /usr/local/bin/elect check); }
            printf '#!/bin/sh\necho $2' >/tmp/python3
            # A busy test machine must not cause the timeouts.
            printf '#!/bin/sh\nexec /usr/bin/curl "$@" --max-time 60' >/tmp/curl
            printf '#!/bin/sh\nshift; exec "$@"' >/tmp/timeout
            chmod +x /tmp/{python3,curl,timeout}
            etcd put /service/other/status && try other
            etcd put /service/orders/status && try recorded
            read -r member < <(python3 -uc 'import os, signal, socket
            server = socket.create_server(("127.0.0.2", 2379)); print(os.getpid()); signal.pause()')
            try hanging
            grep -qs '::127.0.0.[2]:' /proc/*/cmdline || echo "waited for the hanging member"
            kill $member
            etcd put /service/orders/election/leader && try finished
            etcd deleterange /service/orders/status && try deleted
            """;
        ClusterTopology topology = Example.Compile("""{ "name": "orders", "hosts": ["a", "b", "c"] }""");
        Dictionary<string, string> files = Certificates.Files(topology);
        const string Url = "https://127.0.0.1:2379";
        await using Companion etcd = await Companion.Start(
            $"hapostgres/etcd:{ProductVersion.Text}",
            files,
            "etcd",
            $"--listen-client-urls={Url}",
            $"--advertise-client-urls={Url}",
            "--cert-file=/run/secrets/etcd.crt",
            "--key-file=/run/secrets/etcd.key",
            "--trusted-ca-file=/run/secrets/ca.crt"
        );
        files["/etc/patroni/20-member.yml"] = Example.Text("patroni/members/a.yml", topology);
        // The first etcd member is down.
        files["/etc/hosts"] = $"127.0.0.2 etcd.{topology.Domain}\n127.0.0.1 etcd.{topology.Domain}\n";

        (_, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            Script,
            files,
            [.. etcd.Options, "--tmpfs=/tmp:exec,mode=1777"]
        );

        Assert.Equal("other: wait check\nrecorded:\nhanging:\nfinished: wait\ndeleted: wait check", output.Trim());
    }
}
