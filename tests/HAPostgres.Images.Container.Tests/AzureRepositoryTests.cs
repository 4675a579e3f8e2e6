namespace HAPostgres.Images.Tests;

/// <summary>The rendered configuration and the image's scripts against Azurite, with the host-style URLs that Azure uses.</summary>
public class AzureRepositoryTests
{
    private const string Repository = """
        { "azure": { "account": "example", "container": "backups", "endpoint": "blob.test:10000", "ownAuthority": true } }
        """;

    [LongTheory]
    [InlineData("account-key")]
    [InlineData("sas-token")]
    public async Task A_database_is_backed_up_verified_copied_to_a_standby_and_restored(string credential)
    {
        string[] names = ["example.blob.test", "patroni-a.orders.internal", "backup-azure.orders.internal"];
        await using Companion azurite = await Companion.Start(
            "hapostgres/test-azurite",
            [.. names.Select(static n => $"--add-host={n}:127.0.0.1")],
            new Dictionary<string, string>(),
            "bash",
            "/opt/azurite/serve.sh"
        );
        await azurite.Read("/tmp/ready");
        string authority = await azurite.Read("/tmp/server.crt");
        ClusterTopology standby = Example.Compile(
            $$"""{ "name": "orders-dr", "hosts": ["d", "e", "f"], "standbyOf": { "cluster": "orders", "repository": {{Repository}} } }"""
        );

        await BackupContainer.Run(
            17,
            """
            beside python3 -c "$guard" one >/tmp/one.log 2>&1 &
            within 20 grep -q archive-owner /tmp/one.log || die "the owner was not checked"
            [[ $(repo --raw repo-get hapostgres/orders.json) == *'"swarm": "one"'* ]] || die "the empty archive was not claimed"

            mistake
            within 60 archived || die "not archived"
            repo --type=incr --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no incremental backup"
            [[ ! -e /var/lib/pgbackrest/archive && ! -e /var/lib/pgbackrest/backup ]] || die "the repository is local"
            verify || die "not verified"
            stop

            # The standby cluster's configuration, with a read-only token.
            upstream() { HAPG_REPOSITORY=upstream beside pgbackrest --config=/run/secrets/upstream.conf "$@"; }
            upstream --pg1-path=/tmp/standby --type=standby restore >/tmp/upstream.log 2>&1 || die "no standby"
            wal=$(grep -om 1 '[0-9A-F]\{24\}' /tmp/standby/backup_label)
            upstream --pg1-path=/tmp/standby archive-get "$wal" /tmp/wal >>/tmp/upstream.log 2>&1 || die "no WAL for the standby"
            ! error=$(upstream --raw repo-put file 2>&1 <<<text) || die "the read-only token can write"
            [[ $error == *403* && $error == *'sig=<redacted>'* ]] || die "unexpected error: $error"

            restore 1 time "$target" >/tmp/restore.log 2>&1 || die "not restored"
            up
            [[ $(sql 'SELECT count(*) FROM kept') == 1500 ]] || die "rows are missing"
            stop

            incremental=$(repo repo-ls backup/orders --filter='I$')
            repo --set="$incremental" expire >>/tmp/repository.log 2>&1 || die "not expired"
            [[ $(repo repo-ls backup/orders --filter='[FI]$') == "${incremental%_*}" ]] || die "the expired backup was not deleted"
            echo done
            """,
            Repository,
            new Dictionary<string, string>
            {
                ["backup-azure_credential"] = await azurite.Read($"/tmp/{credential}"),
                ["backup-azure-ca.crt"] = authority,
                ["upstream_credential"] = await azurite.Read("/tmp/read-only-token"),
                ["upstream-ca.crt"] = authority,
                ["upstream.conf"] = Example.Text("pgbackrest/upstream.conf", standby),
            },
            azurite.Options
        );
    }
}
