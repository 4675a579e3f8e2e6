using System.Text.RegularExpressions;
using HAPostgres.Catalogue;
using HAPostgres.Json;
using HAPostgres.Manifests;
using HAPostgres.Resolving;
using HAPostgres.Rules;

namespace HAPostgres;

/// <summary>From text to topology: the one way that generator, build task and program share.</summary>
internal static class ManifestCompiler
{
    /// <summary>More roles and databases never fit into a Swarm config, so the compiler does not spend time on checking them.</summary>
    private const int MaxObjects = 10_000;

    /// <param name="manifest">The manifest.</param>
    /// <param name="overlay">An environment's overlay, merged over it (RFC 7396).</param>
    /// <returns>Never throws for bad input: every mistake is a diagnostic.</returns>
    public static CompilationResult Compile(ManifestFile manifest, ManifestFile? overlay = null) =>
        Compile(manifest, overlay, RuleCatalogue.Rules);

    internal static CompilationResult Compile(ManifestFile manifest, ManifestFile? overlay, IReadOnlyList<Rule> rules)
    {
        try
        {
            return Read(manifest, overlay, rules);
        }
        catch (RegexMatchTimeoutException timeout)
        {
            return new CompilationResult(null, EquatableArray.Of(BuildRules.Bug(manifest.Path, timeout)));
        }
    }

    private static CompilationResult Read(ManifestFile manifest, ManifestFile? overlay, IReadOnlyList<Rule> rules)
    {
        var sink = new DiagnosticSink();
        JsonNode? root = ManifestReader.Read(manifest, overlay, sink);
        // What follows a syntax error is missing from what was read, and would be reported as missing.
        DiagnosticSink rest = sink.Has(SyntaxRules.Syntax) ? new DiagnosticSink() : sink;
        (ClusterTopology? topology, EquatableArray<string> suppressed) = root is null ? default : Compile(root, manifest.Path, rules, rest);
        EquatableArray<ManifestDiagnostic> found = sink.ToArray();
        if (root is not null && found.Count > 0 && !sink.Has(SyntaxRules.Syntax))
        {
            var trials = new Trials(root, found, changed => Trial(changed, manifest.Path, rules));
            ManifestDiagnostic[] completed = [.. found];
            // The number of trials is limited, so errors get theirs first.
            foreach (int i in Enumerable.Range(0, found.Count).OrderBy(i => completed[i].Rule.Severity != RuleSeverity.Error))
                completed[i] = new AdviceTrials(trials, completed[i]).Complete();
            found = new Causes(trials).Order(completed);
        }
        return new CompilationResult(topology, found) { Suppressed = suppressed };
    }

    /// <summary>Adds the changes that the manifest requires to the advice of a diagnostic that another check has reported.</summary>
    internal static ManifestDiagnostic CompleteAdvice(ManifestDiagnostic diagnostic, ManifestFile manifest, ManifestFile? overlay)
    {
        JsonNode root = ManifestReader.Read(manifest, overlay, new DiagnosticSink())!;
        return new AdviceTrials(new Trials(root, Check(root), Check), diagnostic).Complete();

        EquatableArray<ManifestDiagnostic> Check(JsonNode node) => Trial(node, manifest.Path, RuleCatalogue.Rules);
    }

    private static EquatableArray<ManifestDiagnostic> Trial(JsonNode root, string path, IReadOnlyList<Rule> rules)
    {
        var sink = new DiagnosticSink();
        Compile(root, path, rules, sink);
        return sink.ToArray();
    }

    private static (ClusterTopology? Topology, EquatableArray<string> Suppressed) Compile(
        JsonNode root,
        string path,
        IReadOnlyList<Rule> rules,
        DiagnosticSink sink
    )
    {
        (Manifest manifest, List<string> failed) = ManifestBinder.Bind(root, sink);
        if (manifest.Name is null || manifest.Hosts.Count == 0)
        {
            if (manifest.Name is not null && failed.Count == 0)
                sink.Report(
                    SyntaxRules.MissingValue,
                    new ManifestPaths(root).SpanOf("hosts"),
                    "\"hosts\" is empty; list at least one host, or three for high availability: [\"a\", \"b\", \"c\"]"
                );
            return default;
        }
        if ((manifest.Postgres.Roles?.Count ?? 0) + (manifest.Postgres.Databases?.Count ?? 0) is > MaxObjects and int count)
        {
            sink.Report(
                BuildRules.ConfigSize,
                new ManifestPaths(root).SpanOf("postgres"),
                $"{count} roles and databases do not fit into a Docker Swarm config. Declare fewer, or split them between clusters"
            );
            return default;
        }
        ClusterTopology topology = Resolver.Resolve(manifest);
        var context = new RuleContext(topology, manifest, new ManifestPaths(root), failed, sink);
        foreach (Rule rule in rules)
            Check(rule, context, path, sink);
        Suppressions.Apply(context, sink);
        return (topology, manifest.Suppress.Select(static s => s.Rule!).ToEquatableArray());
    }

    private static void Check(Rule rule, RuleContext context, string path, DiagnosticSink sink)
    {
        try
        {
            rule.Check(context);
        }
        catch (Exception exception)
        {
            // The other rules are still checked, and the build must not go on as if this one had found nothing.
            sink.Report(BuildRules.Bug(path, exception, rule.Descriptor));
        }
    }
}
