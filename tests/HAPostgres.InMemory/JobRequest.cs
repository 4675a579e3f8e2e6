using System.Reflection;
using System.Text.Json;
using HAPostgres.Runtime.Agent;

namespace HAPostgres.InMemory;

/// <summary>A job that the product has started.</summary>
/// <param name="NodeId">The node that it must run on; null for any.</param>
internal sealed record JobRequest(string Purpose, string? NodeId)
{
    /// <summary>The request types by function. A generic request has the result type <see cref="object"/>.</summary>
    public static IReadOnlyDictionary<string, Type> Types { get; } =
        typeof(AgentProtocol)
            .Assembly.GetTypes()
            .Where(static t => t.IsDefined(typeof(AgentJobAttribute)))
            .ToDictionary(
                static t => t.GetCustomAttribute<AgentJobAttribute>()!.Function,
                static t => t.IsGenericType ? t.MakeGenericType(typeof(object)) : t
            );

    /// <summary>The decoded request; null if the job runs a script instead of the agent.</summary>
    public object? Request { get; init; }

    /// <summary>The Patroni members in the request's cluster facts.</summary>
    public string[] Members { get; init; } = [];

    /// <summary>The contents of /run/secrets, by file.</summary>
    public IReadOnlyDictionary<string, string> Secrets { get; init; } = new Dictionary<string, string>();

    public string Image { get; init; } = "";

    public static JobRequest Decode(IEnumerable<string> environment, string purpose = "", string? node = null)
    {
        if (AgentProtocol.RequestIn(environment) is not { Length: > 0 } json)
            return new(purpose, node);
        var envelope = JsonElement.Parse(json);
        return new(purpose, node)
        {
            Request = envelope.GetProperty("arguments").Deserialize(Types[envelope.GetProperty("job").GetString()!], AgentProtocol.Json),
            Members = envelope.GetProperty("cluster").GetProperty("members").Deserialize<string[]>()!,
        };
    }
}
