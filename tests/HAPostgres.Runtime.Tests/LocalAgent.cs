using System.Diagnostics;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Runs the real agent with this machine's Python.</summary>
internal static class LocalAgent
{
    /// <param name="setup">Python code that runs before the job, and replaces what the job would otherwise access.</param>
    public static async Task<AgentResult<T>> RunAsync<T>(IAgentRequest<T> request, string setup, string cluster = "orders")
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the agent runs only on Linux");
        string script = AgentProtocol.Script.Replace("main()", "exec(os.environ[\"SETUP\"]); main()", StringComparison.Ordinal);
        Assert.NotEqual(AgentProtocol.Script, script);
        ProcessStartInfo start = new("bash", ["-c", script])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["SETUP"] = setup, ["HAPG_LOCK_WAIT"] = "0" },
        };
        foreach ((string name, string value) in AgentProtocol.Environment(request, new(Example.Topology with { Name = cluster }, ["a"])))
            start.Environment[name] = value;
        CancellationToken cancel = TestContext.Current.CancellationToken;
        using Process agent = Process.Start(start)!;
        Task<string> output = agent.StandardOutput.ReadToEndAsync(cancel);
        string errors = await agent.StandardError.ReadToEndAsync(cancel);
        await agent.WaitForExitAsync(cancel);
        return AgentProtocol.Read<T>(new SwarmJobResult(true, agent.ExitCode, await output, errors));
    }

    /// <summary>Setup code that puts a directory in place of the host's root.</summary>
    public static string Host(string root) =>
        $"""
            import pathlib
            from hapg_agent.host import engine
            engine.on_host = lambda path: pathlib.Path('{root}' + path)
            """;
}
