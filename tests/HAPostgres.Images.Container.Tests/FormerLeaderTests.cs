namespace HAPostgres.Images.Tests;

/// <summary>
/// Which member stands for the leader's lock. A leader was cut off and wrote on to position 200; its successor began timeline 2 before
/// that, and was lost at position 100. With Patroni's own comparison the former leader was chosen, and what the successor had committed was
/// gone.
/// </summary>
public class FormerLeaderTests
{
    private const string Choice = """
        import patroni.postgresql
        from patroni import ha
        from patroni.dcs import Member

        def stands(position, timeline, other, last=None, checkpoint=None):
            class Candidate(ha.Ha):
                is_standby_cluster = check_timeline = is_lagging = lambda self, *_: False
                sync_mode_is_active = quorum_commit_mode_is_active = is_synchronous_mode = lambda self: False
                def __init__(self):
                    self._last_timeline = last
                    self.cluster = type('Cluster', (), {'timeline': 2})
                    self.patroni = type('Patroni', (), {'failover_priority': 1})
                    self.state_handler = type('Postgresql', (), {
                        'name': 'me', 'last_operation': lambda self: position, 'replica_cached_timeline': lambda self, _: timeline,
                        'pg_control_timeline': lambda self: checkpoint})()
                def fetch_nodes_statuses(self, members):
                    wal = {'received_location': other[0], 'replayed_location': other[0]}
                    return [ha._MemberStatus.from_api_response(members[0], {'role': 'replica', 'timeline': other[1], 'xlog': wal})]
            return Candidate()._is_healthiest_node([Member.from_node(0, 'other', None, '{"api_url": "http://other"}')])

        """;

    [Theory]
    [InlineData("the former leader", "200, 1, (100, 2)", false)]
    [InlineData("a replica of its successor", "100, 2, (200, 1)", true)]
    [InlineData("one that does not know its timeline", "200, None, (100, 2)", false)]
    [InlineData("a former leader that knows only its last timeline", "200, None, (100, 2), 1", false)]
    [InlineData("one that knows only its checkpoint's timeline", "200, None, (100, 2), None, 2", true)]
    [InlineData("one of two that are equal", "100, 2, (100, 2)", true)]
    [InlineData("one that is behind", "99, 2, (100, 2)", false)]
    public async Task A_member_on_an_old_timeline_is_not_promoted(string who, string places, bool stands)
    {
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg17",
            $"python3 - <<'PYTHON'\n{Choice}\nprint(stands({places}))\nPYTHON",
            new Dictionary<string, string>()
        );

        Assert.True(code == 0, output);
        Assert.True(output.TrimEnd().EndsWith(stands ? "True" : "False", StringComparison.Ordinal), $"{who}: {output}");
    }
}
