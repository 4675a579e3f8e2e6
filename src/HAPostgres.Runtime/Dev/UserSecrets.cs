using System.Text.Json;
using HAPostgres.Runtime.Secrets;

namespace HAPostgres.Runtime.Dev;

/// <summary>
/// The file of <c>dotnet user-secrets</c>, which applications read only in the Development environment. Its other settings are kept.
/// </summary>
/// <param name="keysPath">The file that lists the keys that this class has written.</param>
internal sealed class UserSecrets(string path, string keysPath)
{
    private static readonly JsonSerializerOptions s_json = new()
    {
        WriteIndented = true,
        AllowTrailingCommas = true,
        ReadCommentHandling = JsonCommentHandling.Skip,
    };

    public UserSecrets(DevSession session)
        : this(Path.Combine(Root, IdOf(session.Source), "secrets.json"), Path.Combine(session.Directory, "user-secrets-keys")) { }

    private static string Root =>
        Environment.GetEnvironmentVariable("APPDATA") is { Length: > 0 } windows
            ? Path.Combine(windows, "Microsoft", "UserSecrets")
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".microsoft", "usersecrets");

    private string[] OwnKeys => File.Exists(keysPath) ? File.ReadAllLines(keysPath) : [];

    public static string IdOf(ClusterTopology source) => $"hapostgres-{source.Name}-dev";

    public void Write(IReadOnlyDictionary<string, string> settings)
    {
        string[] own = [.. OwnKeys.Union(settings.Keys)];
        Dictionary<string, string?> all = ReadWithout(own);
        foreach ((string key, string value) in settings)
            all[key] = value;
        File.WriteAllLines(keysPath, own);
        PrivateFile.CreateDirectory(Path.GetDirectoryName(path)!);
        PrivateFile.Write(path, JsonSerializer.Serialize(all, s_json));
    }

    public void Remove()
    {
        if (OwnKeys.Length == 0 || !File.Exists(path))
            return;
        if (ReadWithout(OwnKeys) is { Count: > 0 } others)
            PrivateFile.Write(path, JsonSerializer.Serialize(others, s_json));
        else
            File.Delete(path);
    }

    private Dictionary<string, string?> ReadWithout(string[] keys)
    {
        if (!File.Exists(path) || File.ReadAllText(path).Trim() is not { Length: > 0 } text)
            return [];
        try
        {
            return (JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(text, s_json) ?? [])
                .SelectMany(static p => Flatten(p.Key, p.Value))
                .ExceptBy(keys, static s => s.Key, StringComparer.OrdinalIgnoreCase)
                .ToDictionary();
        }
        catch (JsonException e)
        {
            throw DeployException.PreconditionMissing(
                $"The user secrets in {path} were not changed, because they are not a valid JSON object: {e.Message}",
                "Correct the file, then run the command again."
            );
        }
    }

    private static IEnumerable<(string Key, string? Value)> Flatten(string key, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value.EnumerateObject().SelectMany(p => Flatten($"{key}:{p.Name}", p.Value)),
            JsonValueKind.Array => value.EnumerateArray().SelectMany((item, index) => Flatten($"{key}:{index}", item)),
            JsonValueKind.Null => [(key, null)],
            _ => [(key, value.ToString())],
        };
}
