using HAPostgres.Manifests;
using HAPostgres.Names;
using HAPostgres.Projects;
using HAPostgres.Rules;

namespace HAPostgres.Catalogue;

/// <summary>Removes the findings that the manifest suppresses, and reports invalid and unused suppressions.</summary>
internal static class Suppressions
{
    public static readonly RuleDescriptor Unknown = new("HAPG0009", "Suppression of an unknown rule", RuleSeverity.Error);

    public static readonly RuleDescriptor Refused = new("HAPG0010", "The rule cannot be suppressed", RuleSeverity.Error);

    public static readonly RuleDescriptor Unused = new("HAPG0011", "Unused suppression", RuleSeverity.Warning) { Suppressible = false };

    public static IReadOnlyList<RuleDescriptor> All { get; } = [Unknown, Refused, Unused];

    private static readonly HashSet<string> s_checkedLater =
    [
        .. ProjectRuleList.All.Select(static r => r.Descriptor.Id),
        BuildRules.SqlPrivilege.Id,
    ];

    /// <summary>Rules of earlier releases. A manifest may still suppress them, so their IDs must not be used again.</summary>
    private static readonly string[] s_deleted = ["HAPG2005", "HAPG2008", "HAPG3040", "HAPG4009", "HAPG7104"];

    /// <summary>A deleted rule whose suppression selected smaller sizes. Ignoring that suppression would resize the cluster.</summary>
    private const string SmallestHostSizes = "HAPG7049";

    /// <summary>To be called after all rules were checked.</summary>
    public static void Apply(RuleContext context, DiagnosticSink sink)
    {
        List<SuppressionSettings> stated = context.Manifest.Suppress;
        if (stated.Count == 0)
            return;
        HashSet<string> broken = sink.RemoveAll([
            .. stated.Select(static s => s.Rule!).Where(static id => RuleCatalogue.Find(id) is { Suppressible: true }),
        ]);
        List<int> unused = [];
        var spelling = new Spelling(RuleCatalogue.All.Select(static r => r.Id));
        for (int i = 0; i < stated.Count; i++)
        {
            string id = stated[i].Rule!;
            if (s_deleted.Contains(id))
                continue;
            if (id == SmallestHostSizes)
                context.Report(
                    Unknown,
                    fix =>
                        $"{id} was removed, so this entry no longer sizes all services for the cluster's smallest host. A deployment "
                        + $"would resize the services. {fix.Remove($"suppress[{i}]", "Remove the entry")}, correct any other error, and "
                        + "run 'plan', which lists each size that changes. To keep a deployed size, set it in the manifest "
                        + "(docs/sizing.md#keep-the-deployed-sizes)",
                    PathOf(i)
                );
            else if (RuleCatalogue.Find(id) is not RuleDescriptor rule)
                context.Report(Unknown, fix => $"unknown rule {id}; {Meant(fix, i, spelling.Nearest(id))}", PathOf(i));
            else if (!rule.Suppressible)
                context.Report(
                    Refused,
                    fix =>
                        $"{id} ({rule.Title}) cannot be suppressed because {Why(rule)}. "
                        + $"{fix.Remove($"suppress[{i}]", "Remove the suppression")} and fix the reported problem",
                    PathOf(i)
                );
            // The first suppression takes what there is. Other manifests and SQL files are checked later.
            else if (!broken.Remove(id) && !s_checkedLater.Contains(id))
                unused.Add(i);
        }
        // With an error in the manifest, a rule may have reported nothing because it could not check.
        if (sink.HasErrors)
            return;
        foreach (int i in unused)
            context.Report(
                Unused,
                fix =>
                    $"the suppression of {stated[i].Rule} is unused: the rule reports nothing, or a previous entry already "
                    + $"suppresses it. {fix.Remove($"suppress[{i}]", "Remove the entry")} so that it does not hide future problems",
                PathOf(i)
            );
    }

    private static string PathOf(int index) => FormattableString.Invariant($"suppress[{index}].rule");

    private static string Meant(Advice fix, int index, string? near) =>
        near is not null && RuleCatalogue.Find(near)!.Suppressible
            ? $"did you mean {fix.Set(PathOf(index), near)} ({RuleCatalogue.Find(near)!.Title})?"
            : "see docs/rules/README.md for the list of rules";

    private static string Why(RuleDescriptor rule) =>
        rule.Severity == RuleSeverity.Warning
            ? "it reports a temporary condition"
            : "the cluster would fail to start, differ from the manifest, or lose a configured guarantee";
}
