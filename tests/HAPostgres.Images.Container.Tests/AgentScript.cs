using System.Reflection;
using System.Text.Json;
using HAPostgres.Runtime.Agent;

namespace HAPostgres.Images.Tests;

/// <summary>Runs the agent in a test's container, with the loader and the bundles of a real job.</summary>
internal static class AgentScript
{
    public const string Path = "/etc/hapostgres/agent";

    /// <summary>
    /// <c>agent JOB [JSON]</c> prints the response, and fails if it is an error. <c>field KEY...</c> reads a response and prints a part of
    /// its result. <c>MEMBERS</c> replaces the members with a JSON array. A member "/tmp/x" is the socket directory /tmp/x.DOMAIN.
    /// </summary>
    public const string Functions = $$"""
        agent() { bash {{Path}} "$@"; }
        field() {
          python3 -c 'import functools, json, sys; print(functools.reduce(dict.__getitem__, sys.argv[1:], json.load(sys.stdin)))' \
            result "$@"
        }

        """;

    private static readonly string s_bundles = string.Concat(
        from type in typeof(AgentJobAttribute).Assembly.GetTypes()
        from job in type.GetCustomAttributes<AgentJobAttribute>()
        group job.Function by AgentBundle.For(job.Function) into module
        let variables = AgentProtocol.Code(module.First()).Select(static part => $"{part.Key}={part.Value}")
        select $"{string.Join('|', module)}) export {string.Join(' ', variables)} ;;\n"
    );

    /// <summary>The file for <see cref="Path"/>.</summary>
    public static string Text(ClusterTopology topology) =>
        $$"""
            case $1 in
            {{s_bundles}}
            esac
            members='{{Json(topology.Patroni.Members.Select(static m => m.Name))}}' cluster='{{Json(new ClusterFacts(topology, []))}}'
            printf -v HAPG_REQUEST_0 '{"version": {{AgentProtocol.Version}}, "job": "%s", "cluster": %s, "arguments": %s}' \
              "$1" "${cluster/'[]'/${MEMBERS:-$members} }" "${2:-"{}"}"
            export HAPG_REQUEST_0
            {{AgentProtocol.Script}}
            """;

    /// <summary>The command that sends a request. The serializer escapes single quotes.</summary>
    public static string Call(object request) => $"bash {Path} {AgentJobAttribute.Of(request).Function} '{Json(request)}'";

    public static AgentResult<T> Read<T>(string response) => AgentProtocol.Read<T>(new(true, 1, response, response));

    /// <summary>The responses among the lines of a script's output.</summary>
    public static string[] Responses(string output) =>
        [.. output.Split('\n').Where(static line => line.StartsWith("{\"version\"", StringComparison.Ordinal))];

    public static string Json(object value) => JsonSerializer.Serialize(value, AgentProtocol.Json);
}
