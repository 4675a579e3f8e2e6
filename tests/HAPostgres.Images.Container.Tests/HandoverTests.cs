namespace HAPostgres.Images.Tests;

/// <summary>What the image's Patroni waits for when a leader hands over: what it needs, and no fixed time.</summary>
public class HandoverTests
{
    [Theory]
    [InlineData("the replica has all of it at the third look", "[False, False, True]", 0, "True after 3, ended walsender")]
    [InlineData("the replica has all of it at the eleventh look", "[False] * 10 + [True]", 0, "True after 11, ended walsender")]
    [InlineData("PostgreSQL ends before", "[False, False, None]", 0, "False after 3")]
    [InlineData("the replica never has all of it, and the stop has a limit", "[False]", 30, "False after 21")]
    [InlineData("an unreachable replica delays each look, and the stop has a limit", "[False]", 30, "False after 2", 2)]
    public Task A_leader_asks_again_whether_a_replica_has_its_last_record(
        string what,
        string looks,
        int limit,
        string expected,
        int delay = 0
    ) =>
        Prints(
            what,
            $$"""
            looks = {{looks}}
            class Clock:
                now = 0
                def monotonic(self): return self.now
                def sleep(self, seconds): self.now = round(self.now + seconds, 2)
            clock = hapostgres_handover.time = Clock()
            class Process:
                def __init__(self, title): self.title = title
                def cmdline(self): return ['postgres: main: ' + self.title]
                def terminate(self): leader.ended += ', ended ' + self.title.split()[0]
            class Leader:
                asked = 0
                state_handler = property(lambda self: self)
                ended = ''
                def is_running(self): return self if looks[-1] is not None or self.asked < len(looks) else None
                def primary_stop_timeout(self): return {{limit}}
                def children(self): return [Process('archiver last was 000000010000000000000001'), Process('walsender replicator')]
                def is_failover_possible(self, cluster_lsn):
                    assert cluster_lsn > 42
                    self.asked += 1
                    clock.sleep({{delay}})
                    return bool(looks[min(self.asked, len(looks)) - 1])
            leader = Leader()
            print(hapostgres_handover.prepare(leader, cluster_lsn=42), 'after', f'{leader.asked}{leader.ended}')
            """,
            expected
        );

    // Only psutil 5.9, which Debian 12 has, raises NoSuchProcess here. Later releases find no children.
    [Theory]
    [InlineData("PostgreSQL has just exited", "psutil.NoSuchProcess(42)")]
    [InlineData("the processes cannot be read", "OSError(24, 'Too many open files')")]
    public Task A_failure_to_end_replication_does_not_stop_the_handover(string what, string error) =>
        Prints(
            what,
            $$"""
            import psutil
            class Postmaster:
                def children(self): raise {{error}}
            hapostgres_handover.end_replication(Postmaster())
            print('no error')
            """,
            "no error"
        );

    [Theory]
    [InlineData("a member takes the lock at the third look", "True, True, False", "3")]
    [InlineData("etcd fails once", "None, False", "2")]
    public Task A_replica_follows_as_soon_as_there_is_a_leader(string what, string looks, string expected) =>
        Prints(
            what,
            $$"""
            looks = [{{looks}}]
            class Store:
                asked = 0
                def get_cluster(self):
                    self.asked += 1
                    if looks[self.asked - 1] is None: raise OSError
                    return self
                def is_unlocked(self): return looks[self.asked - 1]
            store = Store()
            hapostgres_handover.wait(store)
            print(store.asked)
            """,
            expected
        );

    [Theory]
    [InlineData("it has crashed", "False", "crashed, the loop begins")]
    [InlineData("it is busy", "True", "unknown")]
    public Task A_crashed_server_is_told_from_a_busy_one(string what, string running, string expected) =>
        Prints(
            what,
            $$"""
            class Patroni:
                postgresql = ha = property(lambda self: self)
                said = ''
                def is_running(self): return {{running}}
                def wakeup(self): self.said = ', the loop begins'
            patroni = Patroni()
            print(hapostgres_handover.state_of_silent(patroni) + patroni.said)
            """,
            expected
        );

    private static async Task Prints(string what, string program, string expected)
    {
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg17",
            $"python3 - <<'PYTHON'\nfrom hapg_agent.patches import hapostgres_handover\n{program}\nPYTHON",
            new Dictionary<string, string>()
        );
        Assert.True(code == 0, $"{what}: {output}");
        Assert.Equal(expected, output.Trim());
    }
}
