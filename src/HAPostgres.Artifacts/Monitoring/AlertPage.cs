using System.Text;
using System.Text.RegularExpressions;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>What to do about each alert of a cluster. The link in an alert leads to its heading.</summary>
internal static partial class AlertPage
{
    public static Artifact Render(ClusterTopology topology) =>
        Artifact.From(
            "monitoring/alerts.md",
            $"# Alerts for {topology.Name}\n\n"
                + "If `hapg` is not installed, use `scripts/hapg.sh`. Paths that start with `docs/` refer to the HAPostgres manual.\n\n"
                + Entries(topology)
        );

    public static string Entries(ClusterTopology topology)
    {
        StringBuilder page = new();
        foreach (Alert alert in Alerts.Of(topology))
        {
            string after = alert.After.Milliseconds > 0 ? $" Fires after {alert.After}." : "";
            page.Append($"## {alert.Name}\n\n");
            page.Append($"**{alert.Severity}.**{after}\n\n{Plain(alert.Summary)}. {alert.Meaning}\n\n");
            page.Append($"**Action:** {alert.Remedy}\n\n");
            page.Append($"```promql\n{alert.Expression.Replace("{$,", "{").Replace("{$}", "")}\n```\n\n");
        }
        return page.ToString().TrimEnd('\n') + "\n";
    }

    /// <summary>The part of a link that names an alert's entry, as forges and wikis derive it from the heading.</summary>
    public static string AnchorOf(Alert alert) => $"#{alert.Name.ToLowerInvariant()}";

    /// <summary>What Prometheus fills in, as a name.</summary>
    private static string Plain(string summary) => Label().Replace(summary, static m => m.Groups[1].Value.ToUpperInvariant());

    [GeneratedRegex(@"\{\{ \$(?:labels\.)?([a-z_]+)[^}]*\}\}", RegexOptions.None, matchTimeoutMilliseconds: 5000)]
    private static partial Regex Label();
}
