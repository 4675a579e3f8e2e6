using System.Reflection;

namespace HAPostgres.Runtime.Agent;

/// <summary>The arguments of a function in images/agent/hapg_agent, which <see cref="AgentJobAttribute"/> names.</summary>
/// <typeparam name="TResult">What the function returns.</typeparam>
internal interface IAgentRequest<TResult>
{
    /// <summary>A request implements this if its arguments determine whether it only reads.</summary>
    bool Reads => AgentJobAttribute.Of(this).Reads;
}

/// <param name="purpose">Part of the service's name; at most 17 characters.</param>
/// <param name="function">The module and the function, such as "restore.data.undo".</param>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class AgentJobAttribute(string purpose, string function) : Attribute
{
    public string Purpose => purpose;

    public string Function => function;

    /// <summary>Whether the job changes nothing, so that it can be repeated if its response is lost.</summary>
    public bool Reads { get; set; }

    public static AgentJobAttribute Of(object request) => request.GetType().GetCustomAttribute<AgentJobAttribute>()!;
}

/// <summary>The result of a function that returns nothing.</summary>
internal sealed record Done;

/// <summary>The result of reading several servers. Each name has either a value or an error.</summary>
internal sealed record Readings<T>(Dictionary<string, T> Values, Dictionary<string, string> Errors)
{
    public Observation<T> Of(string name) =>
        Values.TryGetValue(name, out T? value)
            ? Observation.Seen(value)
            : Observation.NotSeen<T>(Errors.GetValueOrDefault(name, "not queried"));
}
