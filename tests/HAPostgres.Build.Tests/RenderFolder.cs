using Microsoft.Build.Utilities;

namespace HAPostgres.Build;

/// <summary>Runs the task that renders the artifacts, in a temporary folder.</summary>
public abstract class RenderFolder : IDisposable
{
    private protected const string Orders = """{ "name": "orders", "hosts": ["a", "b", "c"] }""";

    private protected string Root { get; } = Directory.CreateTempSubdirectory("hapostgres-").FullName;

    private protected BuildLog Log { get; } = new();

    public void Dispose()
    {
        Directory.Delete(Root, recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>The clusters of which a file was written since the last question.</summary>
    private protected string[] Rendered()
    {
        string[] names =
        [
            .. Log
                .Messages.Select(static m => m.Message ?? "")
                .Where(static m => m.StartsWith("HAPostgres: wrote ", StringComparison.Ordinal))
                .Select(static m => m.Split("/artifacts/")[1].Split('/')[0])
                .Distinct(),
        ];
        Log.Messages.Clear();
        return names;
    }

    private protected TaskItem Manifest(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(Root, name))!);
        File.WriteAllText(Path.Combine(Root, name), text);
        return new(Path.Combine(Root, name));
    }

    private protected bool Render(params TaskItem[] manifests) => Build("obj", manifests);

    /// <param name="folder">Of what the project's builds remember.</param>
    private protected bool Build(string folder, params TaskItem[] manifests) =>
        new RenderArtifacts
        {
            BuildEngine = Log,
            Manifests = manifests,
            ListFile = Path.Combine(Root, folder, "files.txt"),
            RulePages = "/packages/hapostgres.build/docs/rules/",
        }.Execute();
}
