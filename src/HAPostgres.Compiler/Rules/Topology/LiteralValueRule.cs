using System.Text.RegularExpressions;
using HAPostgres.Names;
using HAPostgres.Resolving;

namespace HAPostgres.Rules;

/// <summary>Checks the names and paths on other servers, which permit almost any character. The messages do not quote a value.</summary>
internal sealed class LiteralValueRule : Rule
{
    private static readonly (Regex Pattern, string Fault)[] s_faults =
    [
        (
            Patterns.Create(@"\$[{(]|\{\{|(^|/)(\$[A-Z_]+|<[\w-]+>|\*|~)(/|$)"),
            "a placeholder, which is not expanded. Write the actual value"
        ),
        (Patterns.Create(@"^\w+://[^/@:]*:[^/@]*@|[?&]sig="), "credentials, which would be stored in source control. Remove them"),
        (Patterns.Create(@"^\s|\s$|^[""']"), "surrounding spaces or quotes, which become part of the name. Remove them"),
    ];

    public override RuleDescriptor Descriptor { get; } = new("HAPG1022", "A name or path contains unintended text", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        foreach (
            (string? value, string path) in Values(context.Topology).Append((context.Manifest.Monitoring.AlertPage, "monitoring.alertPage"))
        )
        {
            if (value is not null && Array.Find(s_faults, f => f.Pattern.IsMatch(value)).Fault is { } fault)
                context.Report(Descriptor, $"{path} contains {fault}", path);
        }
    }

    private static IEnumerable<(string? Value, string Path)> Values(ClusterTopology topology)
    {
        yield return (topology.ImportFrom?.User, "importFrom.user");
        for (int i = 0; i < topology.ImportFrom?.Databases.Count; i++)
            yield return (
                topology.ImportFrom.Databases[i].SourceName,
                FormattableString.Invariant($"importFrom.databases[{i}].sourceName")
            );
        foreach ((BackupRepository repository, string path) in StatedRepositories.Of(topology))
            yield return (
                repository.S3?.Path ?? repository.Azure?.Path ?? repository.Sftp?.Path,
                $"{path}.{Repositories.KindOf(repository)}.path"
            );
    }
}
