using System.Text.RegularExpressions;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Images.Tests;

/// <summary>A primary and optionally a replica in one container. A test changes them, diagnoses them, and follows the advice.</summary>
internal sealed class ActivityServer : IAsyncDisposable
{
    public const string Primary = "patroni-a";
    public const string Replica = "patroni-b";

    /// <summary>
    /// <c>hold NAME SQL</c> runs statements in a session that stays connected. <c>await SQL</c> waits until a condition is true.
    /// <c>replica</c> selects the replica for a command, and <c>follow</c> creates it.
    /// </summary>
    private const string Functions = """
        set -eu
        export PGHOST=127.0.0.1 PGUSER=app PGDATABASE=app PGSSLMODE=disable
        sql() { psql -XAtq --set=ON_ERROR_STOP=1 "$@"; }
        root() { PGUSER=postgres sql "$@"; }
        replica() { PGHOST=127.0.0.2 "$@"; }
        hold() { { echo "$2;"; sleep 600; } 2>/dev/null | PGAPPNAME=$1 psql -XAtq &>"/tmp/$1.out" & }
        within() { local end=$((SECONDS + 120)); until "$@"; do ((SECONDS < end)) || { echo "timed out: $*"; exit 1; }; sleep 0.2; done; }
        holds() { [[ $(root -d postgres -c "SELECT $1" 2>&1) == t ]]; }
        await() { within holds "$1"; }
        sessions() { await "count(*) = $1 FROM pg_stat_activity WHERE $2"; }
        idle() { sessions 1 "application_name = '$1' AND state = 'idle in transaction' AND query !~ '^BEGIN'"; }
        waiting() { sessions "$1" "wait_event_type = 'Lock'"; }
        stalled() { await "max(waitstart) < now() - interval '10s' FROM pg_locks"; }
        start() { pg_ctl -D "/tmp/$1" -l "/tmp/$1.log" -o "-c listen_addresses=$2 -c unix_socket_directories=" -w start >/dev/null; }
        follow() {
          pg_basebackup -U postgres -D /tmp/b -R -N -c fast; start b 127.0.0.2
          await "count(*) = 1 FROM pg_stat_replication WHERE application_name = 'walreceiver' AND state = 'streaming'"
        }

        """;

    private const string Setup = """
        cp /secrets/* /run/secrets; chmod 600 /run/secrets/*
        initdb -N -D /tmp/a -U postgres -A trust >/dev/null
        printf '%s\n' ssl=on "ssl_cert_file='/run/secrets/server.crt'" "ssl_key_file='/run/secrets/server.crt.key'" fsync=off \
          max_prepared_transactions=2 wal_level=logical max_standby_streaming_delay=-1 "max_connections=$connections" \
          >>/tmp/a/postgresql.conf
        echo 'host all,replication all 127.0.0.0/8 trust' >>/tmp/a/pg_hba.conf
        start a 127.0.0.1
        root -d postgres -c 'CREATE ROLE app LOGIN' -c 'CREATE DATABASE app OWNER app'
        sql -c 'CREATE TABLE orders AS SELECT 1 AS id'
        """;

    private readonly Companion _container;

    private ActivityServer(Companion container) => _container = container;

    public static ClusterTopology Topology { get; } =
        Example.Compile("""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "roles": ["app"] } }""");

    /// <param name="options">More options of <c>docker run</c>.</param>
    public static async Task<ActivityServer> Start(int version = 17, int connections = 100, params string[] options)
    {
        Dictionary<string, string> files = Certificates
            .Files(Topology)
            .ToDictionary(static f => f.Key.Replace("/run/secrets", "/secrets", StringComparison.Ordinal), static f => f.Value);
        files["/secrets/superuser_password"] = "secret";
        files[AgentScript.Path] = AgentScript.Text(Topology);
        string[] all =
        [
            "--init",
            "--tmpfs=/run/secrets:mode=1777",
            $"--add-host={Primary}.{Topology.Domain}:127.0.0.1",
            $"--add-host={Replica}.{Topology.Domain}:127.0.0.2",
            .. options,
        ];
        ActivityServer server = new(await Companion.Start(BackupContainer.Image(version), all, files, "sleep", "600"));
        await server.Bash($"connections={connections}\n{Setup}");
        return server;
    }

    public async Task<string> Bash(string script)
    {
        (int code, string output) = await _container.Exec("bash", "-c", Functions + script);
        Assert.True(code == 0, $"{script}\n{output}");
        return output.Trim();
    }

    public async Task<ClusterState> Read()
    {
        string response = await Bash($"MEMBERS='[\"{Primary}\", \"{Replica}\"]' {AgentScript.Call(new MemberActivity.Request())}");
        Assert.DoesNotContain("hunter2", response, StringComparison.Ordinal);
        Readings<MemberActivity> read = AgentScript.Read<Readings<MemberActivity>>(response).Value;
        Assert.True(read.Values.ContainsKey(Primary), response);
        return new() { Activity = Runtime.Observation.Seen(read) };
    }

    public async Task<Finding[]> Diagnose() => Diagnose(await Read());

    /// <summary>The state has no swarm, which is not the subject of these tests.</summary>
    public static Finding[] Diagnose(ClusterState state) =>
        [.. Findings.Of(Topology, state).Where(static f => f.Id is not ("no-services" or "secret-missing"))];

    /// <summary>Runs a recommended statement on the member that the remedy names.</summary>
    public Task Follow(Finding finding, int choice = 0)
    {
        Match advice = Regex.Matches(finding.Remedy, $"(?<replica>_{Replica}\\) psql -p \\d+)? -c (?<sql>'[^']*')")[choice];
        return Bash($"{(advice.Groups["replica"].Success ? "replica " : "")}root -d postgres -c {advice.Groups["sql"]}");
    }

    public ValueTask DisposeAsync() => _container.DisposeAsync();
}
