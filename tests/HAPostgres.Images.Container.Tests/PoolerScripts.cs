namespace HAPostgres.Images.Tests;

/// <summary>Runs Python unit tests against the scripts of the PgBouncer image.</summary>
internal static class PoolerScripts
{
    public static async Task Test(string file)
    {
        Dictionary<string, string> files = Directory
            .GetFiles(Path.Combine(Example.Root, "images/agent/hapg_agent/pooler"), "*.py")
            .ToDictionary(static path => $"/usr/lib/python3/dist-packages/hapg_agent/pooler/{Path.GetFileName(path)}", File.ReadAllText);
        files[$"/tests/{file}"] = await File.ReadAllTextAsync(Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests", file));
        // The PgBouncer image has no unittest module.
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg17",
            $"python3 -B /tests/{file} 2>&1",
            files
        );
        Assert.True(code == 0 && output.TrimEnd().EndsWith("OK", StringComparison.Ordinal), output);
    }
}
