using HAPostgres.Cluster;

namespace HAPostgres.Faults.Running;

/// <summary>What the containers and the engines of the lab said, for when a run went wrong: the lab is gone when somebody looks.</summary>
internal static class ContainerLogs
{
    /// <returns>The folder that has them.</returns>
    public static async Task<string> KeepAsync(Lab lab, IEnumerable<string> hosts, string name)
    {
        DirectoryInfo folder = Directory.CreateDirectory(Path.Combine(Repository.Root, "TestResults", name));
        foreach (string host in hosts)
        {
            File.Copy(lab.LogOf(host), Path.Combine(folder.FullName, $"{host}.log"), overwrite: true);
            string containers = (await lab.Docker(host, "ps", "--all", "--format", "{{.Names}}")).Succeeded().Output;
            foreach (string container in containers.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                ShellResult logs = await lab.Docker(host, "logs", "--timestamps", container);
                await File.WriteAllTextAsync(Path.Combine(folder.FullName, $"{host}-{container}.log"), logs.Output);
            }
        }
        return folder.FullName;
    }
}
