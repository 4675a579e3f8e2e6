using System.Text.Json;

namespace HAPostgres.Runtime;

/// <summary>Reads optional fields. A field that is missing or has another type is null.</summary>
internal static class JsonFields
{
    public static JsonElement? Field(this JsonElement parent, string name, JsonValueKind kind) =>
        parent.TryGetProperty(name, out JsonElement value) && value.ValueKind == kind ? value : null;

    public static long? Number(this JsonElement parent, string name) => parent.Field(name, JsonValueKind.Number)?.GetInt64();

    public static bool IsTrue(this JsonElement parent, string name) => parent.Field(name, JsonValueKind.True) is not null;
}
