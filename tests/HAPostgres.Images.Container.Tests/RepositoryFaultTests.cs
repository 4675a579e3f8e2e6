namespace HAPostgres.Images.Tests;

/// <summary>
/// A repository fails while rows are written and the first backup runs: the cluster goes on, and the archive and the backups are complete
/// again by themselves.
/// </summary>
public class RepositoryFaultTests
{
    private const string Host = "host",
        Bucket = "s3";

    private static readonly Dictionary<string, (string Repository, string Script)> s_faults = new()
    {
        ["hangs"] = (
            Host,
            """
            begin
            kill -STOP -- -"$service"
            during
            kill -CONT -- -"$service"
            after
            """
        ),
        ["is restarted"] = (
            Host,
            """
            begin
            end_service
            during
            serve
            after
            """
        ),
        ["has a full disk"] = (
            Host,
            """
            begin
            dd if=/dev/zero of=/var/lib/pgbackrest/ballast bs=64k 2>/dev/null
            during
            rm /var/lib/pgbackrest/ballast
            after
            """
        ),
        ["loses the leader"] = (
            Host,
            """
            begin
            pushing() { ps -C pgbackrest -o args= | grep -q archive-push:async; }
            within 60 pushing || die "nothing is archived"
            # The leader's container is gone, with all that ran in it.
            pkill -KILL -x postgres
            for process in $(pgrep -x pgbackrest); do
              [[ $(ps -o pgid= -p "$process") -eq $service ]] || kill -KILL "$process"
            done
            pgbackrest server >>/tmp/member.log 2>&1 &
            up
            since=$(milliseconds)
            during
            after
            """
        ),
        // Members drop what waits beyond backup.archiveQueue, so that no disk fills. The repository's own side says what is missing.
        ["is away for longer than the archive queue lasts"] = (
            Host,
            """
            begin
            within 90 backed_up || die "no backup"
            end_service
            stop
            export PGBACKREST_ARCHIVE_PUSH_QUEUE_MAX=33554432
            up
            within 90 grep -q 'dropped WAL file' /tmp/postgres.log || die "no WAL is dropped"
            kill "$writer"
            wait "$writer"
            serve
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 60 archived || die "not archived"
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"
            # A file may come after its successor, so young ones are not missed.
            find /var/lib/pgbackrest/archive -name '0*' -exec touch --date='1 hour ago' {} +
            facts >/tmp/facts.log || die "no facts"
            grep -q '"gaps": \[\["00000001' /tmp/facts.log || die "the gap is not named: $(cat /tmp/facts.log)"
            verify || die "not verified: $(cat /tmp/verify.log)"
            echo done
            """
        ),
        ["has credentials that expired"] = (
            Bucket,
            """
            begin
            end_service
            HAPG_REPOSITORY=expired serve
            during
            within 30 grep -q 'HTTP request failed with 403' /tmp/service.log || die "the credentials are taken"
            end_service
            serve
            after
            """
        ),
        ["is a bucket that answers 503 and then not at all"] = (
            Bucket,
            $$"""
            proxy() {
              python3 - 2>>/tmp/proxy.log <<'PYTHON' &
            {{File("s3-proxy.py")}}
            PYTHON
              proxy=$!
            }
            proxy
            export PGBACKREST_REPO1_STORAGE_PORT=9001 PGBACKREST_REPO1_STORAGE_VERIFY_TLS=n
            begin
            touch /tmp/unavailable
            sleep 8
            kill "$proxy"
            during
            rm /tmp/unavailable
            proxy
            after
            """
        ),
    };

    /// <summary>They wait most of the time, so all begin with the first.</summary>
    private static readonly Lazy<Dictionary<string, Task<string>>> s_runs = new(static () =>
        s_faults.ToDictionary(static f => f.Key, static f => Run(f.Value.Repository, f.Value.Script))
    );

    public static TheoryData<string> Faults => [.. s_faults.Keys];

    [LongTheory]
    [MemberData(nameof(Faults))]
    public async Task Nothing_is_lost_and_nothing_waits_for_a_repository_that(string fault)
    {
        string output = await s_runs.Value[fault];
        TestContext.Current.TestOutputHelper?.WriteLine(output);
    }

    private static async Task<string> Run(string repository, string script)
    {
        string text = $"{File("repository-faults.sh")}\n{script}";
        if (repository == Host)
            return await BackupContainer.Run(
                17,
                text,
                """{ "host": "b" }""",
                new Dictionary<string, string>(),
                // Small, so that it can be filled.
                [.. BackupContainer.Apart, "--tmpfs", "/var/lib/pgbackrest:uid=999,gid=999,mode=700,size=200m"]
            );
        await using BackupServers servers = await BackupServers.Start(["patroni-a.orders.internal", "backup-s3.orders.internal"]);
        Dictionary<string, string> secrets = new(servers.Secrets(Bucket)) { ["expired_key"] = "other", ["expired_secret"] = "other" };
        return await BackupContainer.Run(17, text, servers.Repository(Bucket), secrets, servers.Network);
    }

    private static string File(string name) =>
        System.IO.File.ReadAllText(Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests", name));
}
