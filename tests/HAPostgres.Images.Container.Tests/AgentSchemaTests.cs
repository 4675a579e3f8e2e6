using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using HAPostgres.Runtime.Agent;

namespace HAPostgres.Images.Tests;

public class AgentSchemaTests
{
    [Theory]
    [InlineData(17)]
    [LongData(15)]
    [LongData(18)]
    public async Task Each_request_matches_its_function_and_each_field_is_required(int version)
    {
        ClusterFacts cluster = new(BackupContainer.Follower, ["a"]);
        var jobs =
            from type in typeof(AgentProtocol).Assembly.GetTypes()
            from job in type.GetCustomAttributes<AgentJobAttribute>()
            let arguments = Sample(type.IsGenericType ? type.MakeGenericType(typeof(Done)) : type)
            group new
            {
                AgentProtocol.Version,
                Job = job.Function,
                Cluster = cluster,
                Arguments = arguments,
            } by AgentBundle.For(job.Function) into bundle
            select new { Bundle = bundle.Key, Requests = bundle };
        string script = Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/check_schema.py");
        Dictionary<string, string> files = new()
        {
            ["/tests/check.py"] = await File.ReadAllTextAsync(script, TestContext.Current.CancellationToken),
            ["/tests/jobs.json"] = JsonSerializer.Serialize(jobs, AgentProtocol.Json),
        };

        (int code, string output) = await ToolImage.Run(BackupContainer.Image(version), "python3 /tests/check.py 2>&1", files);

        Assert.True(code == 0 && output.Contains("restore.data.restore", StringComparison.Ordinal), output);
    }

    private static JsonNode Sample(Type type)
    {
        JsonTypeInfo info = AgentProtocol.Json.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        return info.Kind switch
        {
            JsonTypeInfoKind.Object => new JsonObject(
                info.Properties.Select(static p => KeyValuePair.Create(p.Name, p.IsGetNullable ? null : Sample(p.PropertyType)))
            ),
            JsonTypeInfoKind.Enumerable => new JsonArray(Sample(info.ElementType!)),
            JsonTypeInfoKind.Dictionary => new JsonObject { ["key"] = Sample(info.ElementType!) },
            _ => JsonNode.Parse(
                Type.GetTypeCode(info.Type) switch
                {
                    TypeCode.String => "\"text\"",
                    TypeCode.Boolean => "true",
                    TypeCode.Double => "1.5",
                    TypeCode.Object => "{}",
                    _ => "1",
                }
            )!,
        };
    }
}
