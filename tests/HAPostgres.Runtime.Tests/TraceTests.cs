using HAPostgres.InMemory;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Rollout;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The traces that a collector gets. Variables and listeners are the whole process's: nothing else runs meanwhile.</summary>
[Collection(nameof(ProgramTests))]
public class TraceTests
{
    [Fact]
    public async Task A_deployment_is_one_trace_with_the_steps_that_plan_shows()
    {
        using Collector collector = new();
        string planned = "";
        (int exitCode, string error) = await TracedAsync(collector.Address, () => VirtualTime.Run(async clock =>
            {
                using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
                await CommandAsync("deploy", async () =>
                    (planned, _) = await cluster.PlanAndDeployAsync(InMemoryRun.Restarts, new DeployOptions())
                );
            }));

        Assert.Equal(0, exitCode);
        Assert.DoesNotContain("OTEL", error, StringComparison.Ordinal);
        Assert.Equal("orders-pipeline", collector.Resource["service.name"]);
        Assert.Equal("test", collector.Resource["deployment.environment"]);
        Collector.Span command = Assert.Single(collector.Spans, static s => s.Name == "deploy");
        Assert.True(command.Passed);
        List<Collector.Span> ofCommand = [.. collector.Spans.Where(s => s.Trace == command.Trace)];
        Collector.Span apply = Assert.Single(ofCommand, static s => s.Name == "apply");
        Assert.Equal(command.Id, apply.Parent);
        List<Collector.Span> steps = [.. ofCommand.Where(static s => s.Attributes.ContainsKey("hapostgres.member"))];
        Assert.NotEmpty(planned);
        Assert.Equal(
            planned.Split('\n').Select(static line => line.Split(": ").ElementAtOrDefault(1)),
            steps.Select(static s => s.Attributes.GetValueOrDefault("hapostgres.reason"))
        );
        // Span names are stable, unlike the plan's text.
        Assert.Equal(
            [
                "store the configuration in the swarm",
                "settings change while the members run",
                "patroni-c restarts PostgreSQL",
                "patroni-b restarts PostgreSQL",
                "patroni-a hands the leader's role over",
                "complete the deployment and clean up",
            ],
            steps.Select(static s => s.Name)
        );
        Assert.All(steps, s => Assert.Equal((apply.Id, true), (s.Parent, s.Passed)));
    }

    [Fact]
    public async Task A_failed_step_and_its_command_say_why()
    {
        using Collector collector = new();
        await TracedAsync(collector.Address, static () => VirtualTime.Run(static async clock =>
            {
                using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
                cluster.Swarm.FailureOf = static (spec, _) => spec.Name == "orders_patroni-c" ? "task: non-zero exit (1)" : null;
                await CommandAsync("deploy", () => cluster.DeployAsync(InMemoryRun.RestartsTasks));
            }));

        Collector.Span command = Assert.Single(collector.Spans, static s => s.Name == "deploy");
        Collector.Span step = Assert.Single(collector.Spans, static s => s.Name == "patroni-c restarts");
        Assert.Equal((command.Trace, false, false), (step.Trace, command.Passed, step.Passed));
        Assert.Contains("orders_patroni-c failed", command.Failure, StringComparison.Ordinal);
        Assert.NotEqual("", step.Failure);
    }

    [Theory]
    [InlineData("http://127.0.0.1:1", "could not export")]
    [InlineData("collector:4317", "must be a URL")]
    public async Task A_command_without_its_collector_does_its_work_and_says_so_in_a_line(string endpoint, string words)
    {
        (int exitCode, string error) = await TracedAsync(endpoint, static () =>
            CommandAsync("plan", static () => Task.CompletedTask).Wait()
        );

        Assert.Equal(0, exitCode);
        Assert.Contains(words, Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries)), StringComparison.Ordinal);
    }

    /// <summary>As the program runs it.</summary>
    private static Task<int> CommandAsync(string name, Func<Task> work) =>
        FailureReport.GuardAsync(
            name,
            new Reporter(json: false, TextWriter.Null, TextWriter.Null, redirected: true),
            verbose: false,
            async () =>
            {
                await work();
                return ExitCode.Success;
            },
            CancellationToken.None
        );

    private static async Task<(int ExitCode, string Error)> TracedAsync(string endpoint, Action command)
    {
        Dictionary<string, string> variables = new()
        {
            [TraceExport.Endpoint] = endpoint,
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            ["OTEL_SERVICE_NAME"] = "orders-pipeline",
            ["OTEL_RESOURCE_ATTRIBUTES"] = "deployment.environment=test",
        };
        TextWriter error = Console.Error;
        using StringWriter said = new();
        Console.SetError(said);
        foreach ((string name, string value) in variables)
            Environment.SetEnvironmentVariable(name, value);
        try
        {
            int exitCode = await TraceExport.RunAsync(() =>
            {
                command();
                return Task.FromResult(0);
            });
            return (exitCode, said.ToString());
        }
        finally
        {
            foreach (string name in variables.Keys)
                Environment.SetEnvironmentVariable(name, null);
            Console.SetError(error);
        }
    }
}
