using System.Reflection;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class AgentClientTests
{
    private const string Response = """{"version": 1, "result": {"leads": true, "detail": "primary", "paused": true}}""";

    private static readonly EtcdAdministration.ReadKey s_read = new([], "key", 0);

    /// <summary>Longer than one environment variable, with braces and escapes at the ends of the parts.</summary>
    private static readonly string s_long = new string('{', 50_001) + string.Concat(Enumerable.Repeat("{{.Node.ID}} \"é😀'=$a\n", 6000));

    [Theory]
    [InlineData("\"leads\": true, ", "")]
    [InlineData(", \"paused\": true", "")]
    [InlineData("\"primary\"", "null")]
    [InlineData("true", "null")]
    [InlineData("\"version\": 1", "\"version\": 2")]
    [InlineData("\"version\": 1, ", "")]
    [InlineData("\"result\"", "\"other\"")]
    [InlineData("\"result\"", "\"result\": null, \"other\"")]
    [InlineData("\"result\"", "\"error\"")]
    [InlineData(Response, "null")]
    [InlineData(Response, "[]")]
    public void An_invalid_response_is_an_error(string valid, string invalid) =>
        AssertInvalid<MemberLife>(Response.Replace(valid, invalid, StringComparison.Ordinal));

    [Theory]
    [InlineData("""{"version": 1}""")]
    [InlineData("""{"version": 1, "result": null}""")]
    public void A_missing_number_is_not_zero(string response) => AssertInvalid<long>(response);

    [Fact]
    public void Only_a_complete_response_is_accepted()
    {
        Assert.Equal(new(true, "primary") { Paused = true }, AgentProtocol.Read<MemberLife>(new(true, 0, Response, "")).Value);
        for (int length = 0; length < Response.Length; length++)
            AssertInvalid<MemberLife>(Response[..length]);
    }

    [Theory]
    [InlineData(0, 1, null)]
    [InlineData(1, 2, null)]
    [InlineData(2, 2, AgentProtocol.NoResponse)]
    public void A_read_whose_response_is_lost_is_repeated_once(int lost, int attempts, string? code)
    {
        int count = 0;
        Assert.Equal(code, Send(s_read, _ => count++ < lost ? new("") : JobAnswer.Of("value")).Code);
        Assert.Equal(attempts, count);
    }

    [Fact]
    public void A_read_that_reports_an_error_is_not_repeated()
    {
        int count = 0;
        var result = Send(s_read, _ => JobAnswer.Failure($"attempt {++count}", "locked"));
        Assert.Equal(("locked", "attempt 1", 1), (result.Code, result.Error, count));
    }

    [Theory]
    [InlineData("GET", 2)]
    [InlineData("POST", 1)]
    public void A_request_to_patroni_is_repeated_only_if_it_reads(string method, int attempts)
    {
        int count = 0;
        Send(new Patroni.PatroniApi.Request([], Each: false, method, "/", "", 1), _ => new($"{++count}"));
        Assert.Equal(attempts, count);
    }

    [Fact]
    public void A_change_is_never_repeated()
    {
        int count = 0;
        var result = Send(new EtcdAdministration.WriteKey([], "key", "value", 0), _ => count++ == 0 ? new("") : JobAnswer.Done);
        Assert.Equal((AgentProtocol.NoResponse, 1), (result.Code, count));
    }

    [Fact]
    public void A_long_request_with_template_syntax_is_read_back_from_its_service() =>
        Assert.Equal(
            s_long,
            Send(s_read with { Key = s_long }, static job => JobAnswer.Of(((EtcdAdministration.ReadKey)job.Request!).Key)).Value
        );

    [Fact]
    public async Task A_long_request_reaches_the_agent()
    {
        const string Echo = """
            from hapg_agent.common import etcd
            etcd.Client.get = lambda self, key: (key, 0)
            """;
        Assert.Equal(s_long, (await LocalAgent.RunAsync(s_read with { Key = s_long }, Echo)).Value);
    }

    [Fact]
    public void Every_purpose_fits_a_service_name() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            List<string> names = [];
            swarm.RunJob = _ =>
            {
                names.AddRange(swarm.Services.Select(static s => s.Spec!.Name!));
                return JobAnswer.Done;
            };
            SwarmJobRunner runner = new(swarm.Connect(), new string('x', 63));
            foreach (Type type in JobRequest.Types.Values)
                await runner.RunAsync(
                    new() { Purpose = type.GetCustomAttribute<AgentJobAttribute>()!.Purpose, Image = "image" },
                    CancellationToken.None
                );
            Assert.Equal(JobRequest.Types.Count, names.Distinct().Count());
            Assert.All(names, static name => Assert.Matches("^[a-z0-9-]{1,63}$", name));
        });

    [Fact]
    public void Each_part_of_a_bundle_fits_one_environment_variable() =>
        Assert.All(JobRequest.Types.Keys.SelectMany(AgentProtocol.Code), static part =>
            Assert.InRange($"{part.Key}={part.Value}\0".Length, 0, 128 << 10)
        );

    private static void AssertInvalid<T>(string response)
    {
        AgentResult<T> result = AgentProtocol.Read<T>(new(true, 0, response, ""));
        Assert.Equal(AgentProtocol.NoResponse, result.Code);
        Assert.False(result.Observed.IsSeen(out _, out _));
        Assert.Throws<DeployException>(() => result.Value);
    }

    private static AgentResult<T> Send<T>(IAgentRequest<T> request, Func<JobRequest, JobAnswer> answer)
    {
        AgentResult<T>? result = null;
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            using CommandContext context = cluster.Open(InMemoryRun.Manifest);
            cluster.Swarm.RunJob = answer;
            result = await new AgentClient(context).RunAsync(request, new(), CancellationToken.None);
        });
        return result!;
    }
}
