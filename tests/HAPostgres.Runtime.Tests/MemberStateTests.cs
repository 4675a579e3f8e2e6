using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The states that the real agent derives from given responses of etcd and Patroni.</summary>
public class MemberStateTests
{
    [Theory]
    [InlineData("3.5.16", false, true)]
    [InlineData("3.5.16", true, true)]
    [InlineData("3.5.20", false, false)]
    public async Task The_etcd_member_list_is_combined_with_the_states_and_the_database(string version, bool stored, bool forgets)
    {
        string setup = $$"""
            import json
            from hapg_agent.common import https
            from hapg_agent.etcd import health, snapshot
            first, second = '10276657743932975437', '10501334649042878790'
            responses = {
                'cluster/member/list': {'members': [
                    {'ID': second, 'peerURLs': ['https://e2'], 'isLearner': True},
                    {'ID': first, 'name': 'e1', 'peerURLs': ['https://e1', 'https://e1_host']},
                ]},
                'maintenance/status': {
                    'header': {'member_id': first}, 'leader': first, 'version': '{{version}}', 'dbSize': '20480',
                    'errors': ['memberID:1 alarm:NOSPACE '],
                },
                'kv/range': {},
            }
            https.request = lambda method, url, *_: (200, json.dumps(responses[url.split('/v3/')[1]])) if '//e1.' in url else (503, '')
            snapshot.learners = lambda url, size: [int(first), int(second)]
            health.retry = lambda work, seconds: work()
            """;
        EtcdCluster cluster = (await LocalAgent.RunAsync(new EtcdAdministration.ReadMembers(["e2", "e1"], stored, 0), setup)).Value;
        RegisteredMember voter = new("8e9e05c52164694d", "e1", "https://e1", Learner: false, Healthy: true, Leader: true)
        {
            HostUrl = "https://e1_host",
            StoredAsLearner = stored,
        };
        RegisteredMember learner = new("91bc3c398fb3c146", "", "https://e2", Learner: true, Healthy: false, Leader: false);
        Assert.Equal([voter, learner], cluster.Members);
        Assert.Equal((stored, true, forgets), (cluster.DatabaseRead, cluster.Full, cluster.ForgetsPromotions));
    }

    [Fact]
    public async Task Only_a_running_leader_leads_and_only_a_member_that_refuses_both_ports_is_down()
    {
        const string Setup = """
            import json
            from hapg_agent import network
            from hapg_agent.common import https
            def request(method, url, *_):
                role, _, state = url.removeprefix('https://').partition('.')[0].partition('-')
                if not state:
                    raise OSError('no response')
                return (200, json.dumps({'role': role, 'state': state})) if url.endswith('/patroni') else (502, '')
            https.request = request
            network.refuses = lambda host, port: host.startswith('down') or (host.startswith('orphan') and port != 5432)
            """;
        string[] leaders = ["primary-running", "master-running", "standby_leader-running"];
        string[] others = ["primary-stopped", "replica-running", "down"];
        var (states, views) = (
            await LocalAgent.RunAsync(new MemberProbe.Request([.. leaders, .. others, "silent", "orphan"]), Setup)
        ).Value;
        Assert.All(leaders, member => Assert.True(states.Values[member].Leads));
        Assert.All(others, member => Assert.False(states.Values[member].Leads));
        Assert.Equal(["silent", "orphan"], states.Errors.Keys);
        Assert.Empty(views.Values);
    }
}
