using YamlDotNet.RepresentationModel;

namespace HAPostgres.Images.Tests;

/// <summary>
/// Real members of etcd by their image's entrypoint, in one container: each has a loopback address, a second one for its host, and its data
/// in /tmp/NAME.
/// </summary>
internal static class EtcdMembers
{
    private const string Image = $"hapostgres/etcd:{ProductVersion.Text}";

    private const string Prelude = """
        set -u
        settings=/env
        peers=127.0.0
        start() { # NAME...
          local name
          for name in "$@"; do
            (
              . "$settings/$name"
              at=127.0.0.${name#etcd}
              export ETCD_DATA_DIR=/tmp/$name ETCD_LISTEN_PEER_URLS=https://$peers.${name#etcd}:2380
              export ETCD_LISTEN_CLIENT_URLS=https://$at:${port-2379} ETCD_LISTEN_METRICS_URLS=http://$at:2381
              install -d -m 0700 "$ETCD_DATA_DIR"
              exec /usr/local/bin/entrypoint
            ) >"/tmp/$name.log" 2>&1 &
            printf -v "pid_$name" %s $!
          done
        }
        agent() { job "$1" '{"members": ["etcd1", "etcd2", "etcd3"]'"${2:+, $2}}"; } # JOB ARGUMENTS: those other than the members
        job() { # JOB JSON: the response is written to /tmp/agent.log.
          local try
          for try in {1..300}; do { exec 7<>/dev/tcp/127.0.0.1/7000; } 2>/dev/null && break; sleep 0.2; done
          echo "$1 $2" >&7
          cat <&7 >/tmp/agent.log
          grep -q '"result":' /tmp/agent.log
        }
        reported() { [[ $(grep -oF "$2" /tmp/agent.log | wc -l) == "$1" ]] || die "$2 is not reported $1 times"; }
        pid() { local name=pid_$1; echo "${!name}"; }
        stop() { kill "$(pid "$1")"; wait "$(pid "$1")"; }
        ctl() { # MEMBER ARGUMENT...
          (. "/env/$1" && exec /usr/local/bin/entrypoint etcdctl "${@:2}")
        }
        healthy() { # MEMBER...
          local name try
          for name in "$@"; do
            for try in {1..150}; do ctl "$name" endpoint health >/dev/null 2>&1 && continue 2; sleep 0.2; done
            die "$name is not healthy"
          done
        }
        die() { echo "FAILED: $*"; tail -n 8 /tmp/*.log; exit 1; }
        says() { # NAME TEXT
          local try
          for try in {1..300}; do grep -q "$2" "/tmp/$1.log" && return; sleep 0.2; done
          die "$1 does not say '$2'"
        }
        ends_with_78() { # NAME TEXT
          local try
          for try in {1..300}; do kill -0 "$(pid "$1")" 2>/dev/null || break; sleep 0.2; done
          ! kill -0 "$(pid "$1")" 2>/dev/null || die "$1 does not end"
          wait "$(pid "$1")"
          [[ $? == 78 ]] || die "$1 did not end with 78"
          says "$1" "$2"
        }
        id_of() { ctl etcd1 member list | grep "https://$1[.]" | cut -d, -f1; }
        # etcd refuses a change of the members until all of them were connected for five seconds.
        change() { local try; for try in {1..60}; do ctl etcd1 member "$@" >/dev/null 2>/tmp/error && return; sleep 0.5; done; die "member $*: $(cat /tmp/error)"; }
        add() { change add "$1" --learner --peer-urls="$(. "/env/$1" && echo "$ETCD_INITIAL_ADVERTISE_PEER_URLS")"; }
        add_hosts() { # NAME...: the second address, as deploy gives it
          local name url
          for name in "$@"; do
            url=$(. "/env/$name" && echo "$ETCD_INITIAL_ADVERTISE_PEER_URLS")
            change update "$(id_of "$name")" --peer-urls="$url,${url/"$name"./"${name}"_host.}"
          done
        }
        started() { ctl etcd1 member list | grep -c ', started, '; }
        voters() { ctl etcd1 member list | grep -c ', started, .*, false$'; }

        """;

    /// <summary>Jobs run in the Patroni image, because the etcd image has no Python.</summary>
    private const string JobServer = $"""
        import socket, subprocess
        server = socket.create_server(('127.0.0.1', 7000))
        while True:
            with server.accept()[0] as client, client.makefile() as request:
                subprocess.run(['bash', '{AgentScript.Path}', *request.readline().split(' ', 1)], stdout=client, stderr=client)
        """;

    /// <param name="founders">The cluster as it is founded.</param>
    /// <param name="all">With those that come later; the founders keep the settings that they were made with.</param>
    /// <param name="test">Finds the settings of a member at /env/NAME; ends with 0 where all is well.</param>
    /// <param name="others">More certificates: see <see cref="Certificates.Files"/>.</param>
    public static async Task Run(
        ClusterTopology founders,
        EquatableArray<EtcdMember> all,
        string test,
        params (string Pair, string Name)[] others
    )
    {
        Dictionary<string, string> files = Certificates.Files(founders, others);
        ClusterTopology grown = founders with { Etcd = founders.Etcd with { Members = all } };
        foreach (EtcdMember member in all)
        {
            ClusterTopology settings = founders.Etcd.Members.Contains(member) ? founders : grown;
            YamlMappingNode environment = (YamlMappingNode)Example.Stack(settings).At($"services/{member.Name}/environment")!;
            files[$"/env/{member.Name}"] = string.Concat(environment.Children.Select(static e => $"export {e.Key}='{e.Value}'\n"));
        }
        files[AgentScript.Path] = AgentScript.Text(founders);
        string[] hosts =
        [
            .. all.Select((m, i) => $"--add-host={m.Name}.{founders.Domain}:127.0.0.{i + 1}"),
            .. all.Select((m, i) => $"--add-host={m.Name}_host.{founders.Domain}:127.0.1.{i + 1}"),
        ];
        await using Companion jobs = await Companion.Start(BackupContainer.Image(17), hosts, files, "python3", "-c", JobServer);
        (int code, string output) = await ToolImage.Run(Image, Prelude + test, files, jobs.Options);
        Assert.True(code == 0, output);
    }
}
