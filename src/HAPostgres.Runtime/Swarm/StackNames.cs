using HAPostgres.Artifacts.Compose;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Names of a stack's objects in the swarm, by the docker CLI's rules.</summary>
internal sealed class StackNames(string stack, ComposeFile file)
{
    public string Stack { get; } = stack;

    public ComposeFile File { get; } = file;

    public string Service(string key) => Scoped(key);

    public string Network(string key) => File.Networks[key].Name ?? Scoped(key);

    public string Volume(string key) => Scoped(key);

    public string Config(string key) => File.Configs[key].Name;

    public string Secret(string key) => File.Secrets[key].Name;

    /// <summary>Those of every object of the stack.</summary>
    public Dictionary<string, string> Labels => new() { [StackLabels.Namespace] = Stack };

    private string Scoped(string key) => $"{Stack}_{key}";
}
