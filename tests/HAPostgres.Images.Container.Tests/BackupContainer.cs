using YamlDotNet.RepresentationModel;

namespace HAPostgres.Images.Tests;

/// <summary>A member and its repository in one container, with the rendered configuration and the image's own scripts.</summary>
internal static class BackupContainer
{
    /// <summary>Both listen on the same port, each in its own container otherwise.</summary>
    public const int RepositoryPort = BackupTopology.Port + 1;

    /// <summary>Of the server of another repository.</summary>
    public const int SecondPort = RepositoryPort + 1;

    /// <summary>
    /// <c>up</c> starts PostgreSQL and what belongs to it, <c>repository</c> the server of the repository, whose process is
    /// <c>$repository</c>; <c>stop</c> ends PostgreSQL.
    /// </summary>
    private const string Functions = """
        set -u
        die() { echo "FAILED: $*"; ps -eo pid,ppid,etime,args; tail -n 20 /tmp/*.log; exit 1; }
        # Seconds of a quiet machine: a busy one needs several times as long, and only what never comes is waited for to the end.
        within() { local end=$((SECONDS + 5 * $1)); shift; until "$@"; do ((SECONDS < end)) || return 1; sleep 0.2; done; }
        export PGBACKREST_STANZA=orders PGUSER=postgres PGHOST=/run/postgresql
        sql() { psql -XAtq -c "$1"; }
        beside() { (source /usr/local/bin/repository-secrets && PGBACKREST_CONFIG=/etc/repository.conf exec "$@"); }
        repo() { beside pgbackrest "$@"; }
        repository() {
          # Not by beside, whose shell would be the process to end.
          {
            source /usr/local/bin/repository-secrets
            PGBACKREST_CONFIG=/etc/repository.conf exec pgbackrest server
          } >>/tmp/repository.log 2>&1 &
          repository=$!
        }
        # 1500 rows at the time $target, of which 1000 are in a backup; then their table is dropped.
        mistake() {
          repository
          within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
          sql 'CREATE TABLE kept AS SELECT g FROM generate_series(1, 1000) g'
          repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"
          sql 'INSERT INTO kept SELECT g FROM generate_series(1001, 1500) g'
          sql 'SELECT pg_switch_wal()' >/dev/null
          sleep 1.1
          target=$(sql "SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US') || '+00'")
          sleep 1.1
          sql 'DROP TABLE kept'
          sql 'SELECT pg_switch_wal()' >/dev/null
        }
        # Writes the selected backup to /tmp/route. CORRUPT is a JSON array of the backups to skip.
        route() { # [TYPE [TARGET [LABEL]]]
          local value=${2-}
          goal='"kind": "'${1-}'", "target": "'${value//\"/\\\"}'"'
          agent restore.selection.select \
            "{$goal"', "backup": "'"${3-}"'", "corrupt": '"${CORRUPT:-[]}"', "other_cluster": false, "earlier_version": null}' >/tmp/route
          grep -q '"refusal": null' /tmp/route || { cat /tmp/route; return 1; }
        }
        no_access='"changes": [], "passwords": {"postgres": "superuser_password"}'
        restore() ( # ID [TYPE [TARGET [LABEL]]]
          route "${@:2}" || exit
          path() { field path "$1" </tmp/route; }
          printf -v route '{%s, "repository": %s, "backup": "%s", "timeline": %s, "newest": "%s", "last_timeline": %s}' \
            "$goal" "$(path number)" "$(path backup)" "$(path timeline)" "$(path newest)" "${LAST_TIMELINE:-$(path last_timeline)}"
          agent restore.data.restore \
            '{"id": "'"$1"'", "route": '"$route, ${ACCESS-$no_access}"', "earlier_version": null}'
        )
        repository_job() { PGBACKREST_CONFIG=/etc/repository.conf HAPG_SUPERUSER=postgres agent "$@"; }
        # Jobs can connect after the next start.
        listen() {
          printf '%s\n' "listen_addresses = '127.0.0.1'" 'ssl = on' "ssl_cert_file = '/run/secrets/server.crt'" \
            "ssl_key_file = '/run/secrets/server.crt.key'" >>/var/lib/postgresql/data/postgresql.conf
        }
        verify() { repository_job backup.repository.verify >/tmp/verify.log 2>&1 && grep -q '"result": {"ok": true' /tmp/verify.log; }
        facts() {
          HAPG_FULL=${HAPG_FULL-} HAPG_DIFFERENTIAL='' HAPG_INCREMENTAL='' HAPG_VERIFY=${HAPG_VERIFY-} \
            repository_job backup.repository.facts
        }
        guard='import sys; from hapg_agent.repository import owner; owner.guard(sys.argv[1])'
        up() { pg_ctl -D /var/lib/postgresql/data -l /tmp/postgres.log -w start >/dev/null || die "no start"; }
        # Far above what it takes, and far below the minutes that pgBackRest would wait: a bound against hanging.
        stop() { timeout 25 pg_ctl -D /var/lib/postgresql/data -m fast -w stop >/dev/null || die "no stop"; }
        waiting() { find /var/lib/postgresql/data/pg_wal/archive_status -name '*.ready' | wc -l; }
        archived() { [[ $(waiting) == 0 ]]; }
        archiving() { pgrep --full 'pgbackrest-pus[h] pg_wal' >/dev/null; }
        # Archives a file as another member would: each remembers for itself what it has sent.
        another_member() { # FILE
          touch "pg_wal/archive_status/${1##*/}.ready"
          PGBACKREST_SPOOL_PATH=$(mktemp -d) pgbackrest-push "$1" >>/tmp/push.log 2>&1
        }
        byte() { printf "$3" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; } # FILE OFFSET VALUE
        # Swarm's secrets are for their user alone, which pgBackRest insists on.
        cp -R /secrets /tmp/secrets && chmod -R go= /tmp/secrets && cp -a /tmp/secrets/* /run/secrets
        initdb -N -D /var/lib/postgresql/data -U postgres -A trust -k >/dev/null || die initdb
        cat >>/var/lib/postgresql/data/postgresql.conf <<'CONF'
        unix_socket_directories = '/run/postgresql'
        listen_addresses = ''
        archive_mode = always
        archive_command = '/usr/local/bin/pgbackrest-push %p'
        log_line_prefix = '%m '
        CONF
        pgbackrest server >/tmp/member.log 2>&1 &
        up
        """;

    /// <summary>
    /// <c>both</c> lets the member archive into a second repository as well, in /tmp/second, and into each at most 64 MB behind. Its server
    /// is <c>$second</c>.
    /// </summary>
    public static string SecondRepository { get; } =
        $$"""
            beside_second() {
              (
                HAPG_REPOSITORY_NUMBER=2
                source /usr/local/bin/repository-secrets
                PGBACKREST_CONFIG=/tmp/second.conf exec "$@"
              )
            }
            second() {
              # Not by beside_second, whose shell would be the process to end.
              {
                HAPG_REPOSITORY_NUMBER=2
                source /usr/local/bin/repository-secrets
                PGBACKREST_CONFIG=/tmp/second.conf exec pgbackrest server
              } >>/tmp/second.log 2>&1 &
              second=$!
            }
            both() {
              mkdir -p /tmp/second
              sed 's/^repo1-/repo2-/; s/port={{RepositoryPort}}/port={{SecondPort}}/; s/.var.lib.pgbackrest/\/tmp\/second/' /etc/repository.conf >/tmp/second.conf
              sed 's/^archive-push-queue-max=.*/archive-push-queue-max=67108864/
                /^repo1-/{p; s/^repo1-/repo2-/; s/port={{RepositoryPort}}/port={{SecondPort}}/}' /etc/pgbackrest/pgbackrest.conf >/tmp/both.conf
              stop
              export PGBACKREST_CONFIG=/tmp/both.conf
              up
              repository
              second
              within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
              within 30 beside_second pgbackrest stanza-create >>/tmp/second.log 2>&1 || die "no second stanza"
              sql 'SELECT pg_switch_wal()' >/dev/null
              within 90 archived || die "it is not archived into both"
            }
            """;

    /// <summary>A cluster that follows this one by a repository of its backups.</summary>
    public static ClusterTopology Follower { get; } =
        Example.Compile(
            """
            {
              "name": "orders-dr",
              "hosts": ["d", "e", "f"],
              "standbyOf": { "cluster": "orders", "repository": { "s3": { "bucket": "orders", "endpoint": "s3.example" } } }
            }
            """
        );

    /// <summary>The options with which names lead to the container itself, whose network has the settings of the repository's.</summary>
    public static string[] Loopback { get; } =
    [
        "--add-host",
        "patroni-a.orders.internal:127.0.0.1",
        "--add-host",
        "backup-b.orders.internal:127.0.0.1",
        .. ((YamlMappingNode)Example.Stack()["services"]["backup-node3"]["sysctls"]).Children.Select(static s =>
            $"--sysctl={s.Key}={s.Value}"
        ),
    ];

    /// <summary>The options with which it has no network but that.</summary>
    public static string[] Apart { get; } = ["--network", "none", .. Loopback];

    public static Task<string> Run(int version, string script) =>
        Run(version, script, """{ "host": "b" }""", new Dictionary<string, string>(), Apart);

    /// <param name="repository">Of the manifest.</param>
    /// <param name="secrets">Its credentials: what is in the files below /run/secrets.</param>
    /// <param name="network">The options of <c>docker run</c> with which names lead to the container itself.</param>
    /// <returns>What the script said.</returns>
    public static async Task<string> Run(
        int version,
        string script,
        string repository,
        IReadOnlyDictionary<string, string> secrets,
        string[] network,
        IReadOnlyDictionary<string, string>? otherFiles = null,
        string? image = null
    )
    {
        ClusterTopology topology = Example.Compile(
            $$"""
            {
              "name": "orders",
              "hosts": ["a", "b"],
              "postgres": { "version": {{version}} },
              "patroni": { "members": ["a"] },
              "etcd": { "members": ["a"] },
              "backup": { "repositories": [{{repository}}] },
              "suppress": [
                { "rule": "HAPG1006", "reason": "one container" },
                { "rule": "HAPG6003", "reason": "one container" }
              ]
            }
            """
        );
        string name = Assert.Single(topology.Backup!.Repositories).Name;
        string port = $"port={BackupTopology.Port}",
            other = $"port={RepositoryPort}";
        Dictionary<string, string> files = Certificates.Files(topology, [("x", "other")]);
        files["/run/secrets/backup_passphrase"] = files["/run/secrets/monitor_password"] = "secret";
        files["/run/secrets/superuser_password"] = files["/run/secrets/replication_password"] = "secret";
        foreach ((string file, string text) in secrets)
            files[$"/run/secrets/{file}"] = text;
        files["/etc/pgbackrest/pgbackrest.conf"] = Example
            .Text("pgbackrest/member.conf", topology)
            .Replace($"repo1-host-{port}", $"repo1-host-{other}", StringComparison.Ordinal)
            .Replace("/run/secrets", "/tmp/secrets", StringComparison.Ordinal);
        files["/etc/repository.conf"] = Example
            .Text($"pgbackrest/repositories/{name}.conf", topology)
            .Replace($"tls-server-{port}", $"tls-server-{other}", StringComparison.Ordinal)
            .Replace("/run/secrets", "/tmp/secrets", StringComparison.Ordinal);
        files["/etc/pgbackrest/upstream.conf"] = Example
            .Text("pgbackrest/upstream-member.conf", Follower)
            .Replace("upstream.orders-dr.internal", $"{name}.{topology.Domain}", StringComparison.Ordinal)
            .Replace($"repo1-host-{port}", $"repo1-host-{other}", StringComparison.Ordinal)
            .Replace("/run/secrets", "/tmp/secrets", StringComparison.Ordinal);
        files[AgentScript.Path] = AgentScript.Text(topology);
        (int code, string output) = await ToolImage.Run(
            image ?? Image(version),
            $"{AgentScript.Functions}{Functions}\n{script}",
            files
                .Concat(otherFiles ?? new Dictionary<string, string>())
                .ToDictionary(static f => f.Key.Replace("/run/secrets", "/secrets", StringComparison.Ordinal), static f => f.Value),
            [
                "--init",
                "--tmpfs=/run/secrets:mode=1777",
                "--tmpfs",
                "/var/lib/pgbackrest:uid=999,gid=999,mode=700,size=600m",
                "--env",
                $"HAPG_REPOSITORY={name}",
                "--env",
                "HAPG_REPOSITORY_NUMBER=1",
                "--env=HAPG_KEEP_FULL=2",
                "--env=HAPG_KEEP_DAYS=",
                .. network,
            ]
        );
        // Standard error follows, where bash tells of a server that did not end cleanly when it was killed.
        Assert.True(code == 0 && output.Split('\n').Contains("done"), output);
        return output;
    }

    public static string Image(int version) => $"hapostgres/patroni:{ProductVersion.Text}-pg{version}";
}
