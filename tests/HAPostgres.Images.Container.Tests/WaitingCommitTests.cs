using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Workflows.Repair;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Images.Tests;

/// <summary>The jobs that commit, on a leader whose commits wait for a replica.</summary>
public class WaitingCommitTests
{
    private const string Leader = "/tmp/server";

    [LongFact]
    public async Task A_repair_commits_locally_and_other_jobs_fail_before_they_commit()
    {
        await using ObjectsServer server = await ObjectsServer.Start(Example.Compile("""{ "name": "orders", "hosts": ["a"] }"""));
        await server.Query("CREATE ROLE unused; ALTER SYSTEM SET synchronous_standby_names = 'absent'; SELECT pg_reload_conf();");
        PasswordChange.Request rotation = new(null, new() { ["unused"] = "rewind_password" }, Waits: false, "", "");

        AgentResult<Done> rotated = await server.Run(rotation);
        AgentResult<Done> repaired = await server.Run(rotation with { Leader = Leader });
        AgentResult<Done> restored = await server.Run(new AccessRepair.Request(Leader, "ALTER ROLE unused LOGIN", []));

        Assert.StartsWith("no replica can confirm a commit", rotated.Error, StringComparison.Ordinal);
        Assert.True(repaired.Succeeded, repaired.Error);
        Assert.True(restored.Succeeded, restored.Error);
        Assert.StartsWith("no replica can confirm a commit", await server.Drop("unused", "unused"), StringComparison.Ordinal);
        Assert.Equal("role unused", await server.Drop("unused", "unused", drop: false));
        Assert.Equal("0", (await server.Query("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")).Trim());

        // Patroni clears the list while unreplicated commits are accepted.
        await server.Query("ALTER SYSTEM RESET synchronous_standby_names; SELECT pg_reload_conf();");
        Assert.Equal("", await server.Drop("unused", "unused"));
    }
}
