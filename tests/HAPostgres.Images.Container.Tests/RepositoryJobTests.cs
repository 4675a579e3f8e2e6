using System.Text.Json;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Repositories;
using HAPostgres.Runtime.Workflows.Restore;

namespace HAPostgres.Images.Tests;

public class RepositoryJobTests
{
    [LongFact]
    public async Task Jobs_initialize_a_repository_and_take_verify_list_and_select_a_backup()
    {
        string output = await BackupContainer.Run(
            17,
            $$"""
            export HAPG_FULL='0 1 * * 0' HAPG_DIFFERENTIAL='' HAPG_INCREMENTAL='' HAPG_VERIFY='' HAPG_KEEP_FULL=2 HAPG_KEEP_DAYS=''
            job() { repository_job "$@" >/tmp/job.log || die "$1"; }
            repository
            for name in update_stanza check back_up_if_due back_up_if_due verify; do job backup.repository.$name; done
            [[ $(field ok </tmp/job.log) == True ]] || die "not verified"
            job backup.catalog.last_timeline
            [[ $(field </tmp/job.log) == 1 ]] || die "another timeline"
            repository_job backup.repository.facts
            {{AgentScript.Call(new BackupProbe.Request("orders", ["backup-b"], BackupContainer.RepositoryPort))}}
            {{AgentScript.Call(new Recovery.SelectBackup("", "", "", [], OtherCluster: false, EarlierVersion: null))}}
            echo done
            """
        );

        string[] responses = AgentScript.Responses(output);
        Assert.Null(AgentScript.Read<BackupProbe.FactsResponse>(responses[0]).Value.Refusal);
        JsonElement info = Assert.Single(AgentScript.Read<JsonElement[]>(responses[1]).Value);
        Assert.False(Assert.Single(BackupSet.Parse([info.GetRawText()], [new() { Name = "backup-b" }]).Repositories).Unread);
        JsonElement backup = Assert.Single(info[0].GetProperty("backup").EnumerateArray());
        Assert.Equal(backup.GetProperty("label").GetString(), AgentScript.Read<Recovery.Selection>(responses[2]).Value.Path?.Backup);
    }
}
