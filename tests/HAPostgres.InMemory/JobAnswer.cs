using System.Text.Json;
using HAPostgres.Runtime.Agent;

namespace HAPostgres.InMemory;

/// <summary>A job's output and exit code. The static members write the responses of hapg_agent/contract.py.</summary>
internal sealed record JobAnswer(string Output, int ExitCode = 0, string Error = "")
{
    public static JobAnswer Done { get; } = Of(new Done());

    public static JobAnswer Of(object result) => new(JsonSerializer.Serialize(new { AgentProtocol.Version, result }, AgentProtocol.Json));

    public static JobAnswer Failure(string message, string code = "failed") =>
        new(
            JsonSerializer.Serialize(new { AgentProtocol.Version, Error = new AgentProtocol.JobError(code, message) }, AgentProtocol.Json),
            1
        );

    /// <param name="error">Returns why a name cannot be read, or null.</param>
    public static Readings<T> ReadEach<T>(IEnumerable<string> names, Func<string, string?> error, Func<string, T> read)
    {
        Readings<T> result = new([], []);
        foreach (string name in names)
        {
            if (error(name) is { } reason)
                result.Errors[name] = reason;
            else
                result.Values[name] = read(name);
        }
        return result;
    }
}
