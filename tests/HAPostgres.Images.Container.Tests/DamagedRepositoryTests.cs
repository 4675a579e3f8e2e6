using System.Text.Json;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Images.Tests;

/// <summary>A repository that is there and cannot be restored from: the verification and the restore say why, and change nothing.</summary>
public class DamagedRepositoryTests
{
    private const string Restore = """
        refuses() { # WORDS
          stop
          ! said=$(restore 1 time "$target" 2>&1) || die "restored"
          grep -Eq "$1" <<<"$said" || die "the restore says: $said"
          [[ -e /var/lib/postgresql/data/PG_VERSION && ! -e /var/lib/postgresql/data.before-1 ]] || die "the data was changed"
          # Afterwards a restore would not try the backup any more.
          ! verify || die "verified"
          grep -Eq "\"ok\": false, .*$1" /var/lib/pgbackrest/verified.json || die "the verification says: $(cat /var/lib/pgbackrest/verified.json)"
        }

        """;

    [LongFact]
    public async Task One_flipped_byte_of_a_backup_is_found() =>
        await BackupContainer.Run(
            17,
            Restore
                + """
                mistake
                within 30 archived || die "not archived"
                # The largest file of the backup, in its middle.
                file=$(find /var/lib/pgbackrest/backup/orders/*F -type f -printf '%s %p\n' | sort -n | tail -n 1 | cut -d' ' -f2)
                at=$(($(stat --format=%s "$file") / 2))
                byte "$file" "$at" "\\$(printf %o $(($(od -An -tu1 -j"$at" -N1 "$file") ^ 1)))"
                # Which of the two depends on where it lies.
                refuses 'could not restore the backup: .*(does not match expected checksum|corruption detected)'
                echo done
                """
        );

    [LongFact]
    public async Task A_wrong_passphrase_is_reported()
    {
        string output = await BackupContainer.Run(
            17,
            Restore
                + $$"""
                # The secret backup_passphrase is "secret".
                passphrase=other
                beside() {
                  (
                    source /usr/local/bin/repository-secrets
                    export PGBACKREST_REPO1_CIPHER_PASS=$passphrase PGBACKREST_CONFIG=/etc/repository.conf
                    exec "$@"
                  )
                }
                repository() {
                  {
                    source /usr/local/bin/repository-secrets
                    export PGBACKREST_REPO1_CIPHER_PASS=$passphrase PGBACKREST_CONFIG=/etc/repository.conf
                    exec pgbackrest server
                  } >>/tmp/repository.log 2>&1 &
                  repository=$!
                }
                mistake
                within 30 archived || die "not archived"
                kill "$repository"
                wait "$repository"
                passphrase=secret
                repository
                answers() { repo info >/dev/null 2>&1; }
                within 30 answers || die "no answer"
                {{AgentScript.Call(new BackupProbe.Request("orders", ["backup-b"], BackupContainer.RepositoryPort))}}
                refuses 'backup_passphrase'
                echo done
                """
        );
        BackupRepository repository = new() { Name = "backup-b" };
        string answer = Assert.Single(AgentScript.Read<JsonElement[]>(AgentScript.Responses(output)[0]).Value).GetRawText();
        RepositoryState state = Assert.Single(BackupSet.Parse([answer], [repository]).Repositories);
        Assert.True(state.Unread);
        Assert.Contains("backup_passphrase", state.Fault, StringComparison.Ordinal);
    }
}
