using System.Text;
using System.Text.Json;
using Docker.DotNet.Models;

namespace HAPostgres.Runtime.Planning;

/// <summary>The changed lines in the files of HAProxy and PgBouncer. A service's change shows only the names of the configs.</summary>
internal static class ProxyFileChanges
{
    private static readonly string[] s_files = ["/etc/haproxy/haproxy.cfg", "/etc/pgbouncer/pgbouncer.ini"];

    public static IEnumerable<Change> Of(DesiredState desired, ClusterState basis) =>
        from file in s_files
        let name = ConfigAt(desired.Services, file)
        let before = Settings(basis.MountedConfigs.GetValueOrDefault(ConfigAt(basis.Specs, file)))
        let after = Settings(desired.Configs.GetValueOrDefault(name))
        where before is not null && after is not null && !before.ToHashSet().SetEquals(after)
        select new Change(
            Subject.Config,
            name,
            "lines",
            JsonSerializer.Serialize(before.Except(after)),
            JsonSerializer.Serialize(after.Except(before)),
            Effect.Nothing
        );

    private static string ConfigAt(IEnumerable<ServiceSpec> services, string file) =>
        services.SelectMany(static s => s.TaskTemplate?.ContainerSpec?.Configs ?? []).FirstOrDefault(c => c.File?.Name == file)?.ConfigName
        ?? "";

    /// <summary>Omits comments, and prefixes each indented line with its section.</summary>
    private static List<string>? Settings(byte[]? content)
    {
        if (content is null)
            return null;
        List<string> settings = [];
        string section = "";
        foreach (string line in Encoding.UTF8.GetString(content).Split('\n').Where(static l => l.Trim() is [not ('#' or ';'), ..]))
        {
            if (line[0] == ' ')
                settings.Add($"{section}: {line.Trim()}");
            else
                settings.Add(section = line);
        }
        return settings;
    }
}
