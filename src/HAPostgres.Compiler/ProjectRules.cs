using HAPostgres.Manifests;
using HAPostgres.Projects;

namespace HAPostgres;

/// <summary>
/// Compares the manifests of a project with each other. Reads topologies only, so that an edit which moves values but changes none
/// costs nothing; places are looked up when there is something to report.
/// </summary>
internal static class ProjectRules
{
    /// <param name="manifests">Those without an error of their own.</param>
    public static EquatableArray<ProjectConflict> Check(IEnumerable<ProjectManifest> manifests)
    {
        // A second manifest of one name is a mistake of its own (HAPG0092), not one for everything that follows from the name.
        ProjectManifest[] ordered =
        [
            .. manifests
                .OrderBy(static m => m.Path, StringComparer.Ordinal)
                .GroupBy(static m => m.Topology.Name)
                .Select(static g => g.First()),
        ];
        return ordered.Length < 2
            ? default
            : ProjectRuleList
                .All.SelectMany(rule => Check(rule, ordered))
                .Where(static c => !c.Second.Suppressed.Contains(c.Rule.Id))
                .Select(static c => new ProjectConflict(c.Rule, c.Message, c.Second.Path, c.At, c.First.Path, c.Against)
                {
                    Advice = c.Advice,
                })
                .ToEquatableArray();
    }

    private static IReadOnlyList<Conflict> Check(ProjectRule rule, ProjectManifest[] manifests)
    {
        try
        {
            return [.. rule.Check(manifests)];
        }
        catch (Exception exception)
        {
            return
            [
                new Conflict(
                    BuildRules.InternalError,
                    BuildRules.Bug(manifests[0].Path, exception, rule.Descriptor).Message,
                    manifests[0],
                    default,
                    manifests[1],
                    default
                ),
            ];
        }
    }

    /// <summary>Finds the conflicts' places in the texts. A manifest is read once, however many others conflict with it.</summary>
    /// <param name="conflicts">What <see cref="Check(IEnumerable{ProjectManifest})"/> found.</param>
    /// <param name="read">The manifest of a path, and its overlay.</param>
    public static EquatableArray<ManifestDiagnostic> Locate(
        IEnumerable<ProjectConflict> conflicts,
        Func<string, (ManifestFile Manifest, ManifestFile? Overlay)> read
    )
    {
        var known = new Dictionary<string, ManifestPaths>(StringComparer.Ordinal);
        return conflicts.Select(Place).ToEquatableArray();

        ManifestDiagnostic Place(ProjectConflict conflict)
        {
            ManifestDiagnostic found = PathsOf(conflict.Path).Diagnose(conflict.Rule, conflict.Message, [.. conflict.Settings]);
            ManifestDiagnostic other = PathsOf(conflict.OtherPath).Diagnose(conflict.Rule, conflict.Message, [.. conflict.OtherSettings]);
            found = found with { Related = found.Related.Append(other.Location).ToEquatableArray(), Advice = conflict.Advice };
            if (conflict.Advice.Count == 0 || conflict.Advice.Any(static edits => edits.Any(Difference.IsThere)))
                return found;
            (ManifestFile manifest, ManifestFile? overlay) = read(conflict.Path);
            return ManifestCompiler.CompleteAdvice(found, manifest, overlay);
        }

        ManifestPaths PathsOf(string path)
        {
            if (!known.TryGetValue(path, out ManifestPaths? paths))
            {
                (ManifestFile manifest, ManifestFile? overlay) = read(path);
                known.Add(path, paths = new ManifestPaths(ManifestReader.Read(manifest, overlay, new DiagnosticSink())!));
            }
            return paths;
        }
    }
}
