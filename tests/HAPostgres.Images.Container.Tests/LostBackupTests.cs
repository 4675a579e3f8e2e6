using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Images.Tests;

/// <summary>A repository's service compares the repository with the inventory in the cluster's database.</summary>
public class LostBackupTests
{
    /// <summary>Lets the repository's service log in as the monitor role.</summary>
    internal const string Monitor = """
        sql 'CREATE ROLE hapostgres LOGIN IN ROLE pg_monitor'
        sql 'CREATE DATABASE hapostgres OWNER hapostgres'
        listen
        stop
        up
        export HAPG_FULL='' HAPG_DIFFERENTIAL='' HAPG_INCREMENTAL='' HAPG_VERIFY='' HAPG_PLACE=first
        """;

    private const string Functions = $$"""
        {{BackupScheduleTests.Functions}}
        {{Monitor}}
        read_facts() { facts >/tmp/facts.log || die "no facts"; }
        fact() {
          python3 -c 'import json, sys; facts = json.load(sys.stdin)["result"]["facts"]; print(eval(sys.argv[1]))' "$1" </tmp/facts.log
        }
        expect_lost() { # LABEL...
          read_facts
          [[ $(fact 'facts["lossUnknown"] or " ".join(entry["label"] for entry in facts["lost"])') == "$*" ]] || die "expected to lose: $*"
        }
        labels() { backups | cut -d' ' -f1 | xargs; }
        pass() { look "$@" || die "the schedule failed"; }
        repository
        # The service repeats a failed stanza-create, but one pass of the schedule does not.
        within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
        """;

    [LongFact]
    public async Task An_emptied_repository_is_reported_after_its_replacement_backup()
    {
        string output = await BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            pass 2
            first=$(labels)
            verify || die "not verified"
            rm -r /var/lib/pgbackrest/{archive,backup}
            expect_lost "$first"
            [[ $(fact 'facts["verified"]') == None ]] || die "the verification is still reported"
            pass 2
            grep -q "missing from the repository: $first" /tmp/look.log || die "the loss is not logged"
            [[ ! -e /var/lib/pgbackrest/verified.json ]] || die "the verification is not due"
            expect_lost "$first"

            # An empty disk replaces the repository.
            second=$(labels)
            find /var/lib/pgbackrest -mindepth 1 -delete
            pass 2
            expect_lost "$first" "$second"
            repository_job backup.repository.facts

            stop
            read_facts
            [[ $(fact 'facts["lossUnknown"]') == *'Connection refused'* ]] || die "a failed read is not unknown"
            up
            HAPG_PLACE=second expect_lost
            HAPG_SWARM=other expect_lost
            echo done
            """
        );

        var response = AgentScript.Read<BackupProbe.FactsResponse>(Assert.Single(AgentScript.Responses(output)));
        RepositoryFacts facts = RepositoryFacts.Parse("backup-b", response.Value.Facts.GetRawText());
        Assert.Equal((2, null, null), (facts.Lost.Count, facts.LossUnknown, facts.Verified));
    }

    [LongTheory]
    [InlineData(15)]
    [InlineData(17)]
    public Task A_deleted_backup_is_lost_with_its_dependents_but_an_expired_one_is_not(int version) =>
        BackupContainer.Run(
            version,
            $$"""
            {{Functions}}
            pass 2
            older=$(psql -XAtqc 'SELECT content FROM backup_inventory' hapostgres)
            pass 2 full
            pass 2 full
            pass 2 incr
            expect_lost
            # A restore rewinds the inventory, and the retention is longer by then.
            psql -Xqc "UPDATE backup_inventory SET content = '$older'" hapostgres || die "not rewound"
            HAPG_KEEP_FULL=5 expect_lost
            pass 2
            read -r kept deleted dependent <<<"$(labels)"
            [[ $dependent == "$deleted"_*I ]] || die "the first backup has not expired: $(labels)"

            rm -r "/var/lib/pgbackrest/backup/orders/$deleted"
            expect_lost "$deleted" "$dependent"
            pass 2
            read -r base newest others <<<"$(labels)"
            [[ $base == "$kept" && $newest == *F && ! $others ]] || die "pgBackRest still lists deleted backups: $(labels)"
            pass 2
            [[ $(labels) == "$kept $newest" ]] || die "another backup was taken"
            rm -r "/var/lib/pgbackrest/backup/orders/$kept"
            pass 2
            read -r base last others <<<"$(labels)"
            [[ $base == "$newest" && $last == "$newest"_*I && ! $others ]] || die "no incremental backup has updated the list: $(labels)"
            verify || die "the remaining backups cannot be restored"

            repo --set="$last" expire >>/tmp/repository.log 2>&1 || die "not removed"
            expect_lost "$deleted" "$dependent" "$last"
            echo done
            """
        );

    [LongTheory]
    [InlineData("s3")]
    [InlineData("sftp")]
    public async Task A_remote_repository_reports_a_deleted_backup(string kind)
    {
        await using BackupServers servers = await BackupServers.Start(["patroni-a.orders.internal", $"backup-{kind}.orders.internal"]);
        await BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            within 30 look 2 || die "no backup"
            first=$(labels)
            pass 2 full
            pass 2 full
            [[ $(repo repo-ls hapostgres/orders.expired) == "$first" ]] || die "the expiration has no marker"
            expect_lost
            read -r first _ <<<"$(labels)"
            repo --recurse repo-rm "backup/orders/$first" >>/tmp/repository.log 2>&1 || die "not deleted"
            expect_lost "$first"
            echo done
            """,
            servers.Repository(kind),
            servers.Secrets(kind),
            servers.Network
        );
    }
}
