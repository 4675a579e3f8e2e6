using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using HAPostgres.Cluster;

namespace HAPostgres.Faults.Results;

/// <summary>The published figures: benchmarks/results/reliability.json, and the pages generated from it.</summary>
internal sealed class ResultsFile
{
    private static readonly JsonSerializerOptions s_options = new()
    {
        WriteIndented = true,
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly List<FaultResult> _results;

    private ResultsFile(List<FaultResult> results) => _results = results;

    public IReadOnlyList<FaultResult> Results => _results;

    public static string JsonPath { get; } = Path.Combine(Repository.Root, "benchmarks", "results", "reliability.json");

    public static string PagePath { get; } = Path.Combine(Repository.Root, "benchmarks", "results", "reliability.md");

    public static string TimelinesPath { get; } = Path.Combine(Repository.Root, "benchmarks", "results", "timelines.md");

    public static string SummaryPath { get; } = Path.Combine(Repository.Root, "docs", "reliability.md");

    /// <summary>As it is, so that a run of some faults leaves the others' figures alone.</summary>
    public static ResultsFile Open() => new(File.Exists(JsonPath) ? Read(File.ReadAllText(JsonPath)) : []);

    public static List<FaultResult> Read(string json) => JsonSerializer.Deserialize<List<FaultResult>>(json, s_options)!;

    public static string Text(IEnumerable<FaultResult> results) => JsonSerializer.Serialize(results, s_options) + "\n";

    /// <summary>Puts a result in the place of the earlier one of the same fault, version, stack and variant.</summary>
    public void Write(FaultResult result)
    {
        _results.RemoveAll(r =>
            (r.Fault, r.Version, r.Stack, r.Variant()) == (result.Fault, result.Version, result.Stack, result.Variant())
        );
        _results.Add(result);
        File.WriteAllText(JsonPath, Text(Ordered()));
        WritePage();
    }

    /// <summary>Regenerates the pages from the stored results.</summary>
    public void WritePage()
    {
        File.WriteAllText(PagePath, ReliabilityPage.Of(Ordered()));
        File.WriteAllText(TimelinesPath, ReliabilityPage.Timelines(Ordered()));
        File.WriteAllText(SummaryPath, ReliabilitySummary.Of(Ordered()));
    }

    private FaultResult[] Ordered() =>
        [
            .. _results
                .OrderBy(static r => r.Version)
                .ThenBy(static r => (r.DuringRotation, r.TransactionPooling))
                .ThenBy(static r => FaultCatalogue.Names.ToList().IndexOf(r.Fault))
                .ThenBy(static r => (r.HandWritten, r.Release))
                .ThenBy(static r => (r.Series?.EtcdHostPort, r.Series?.Seed, r.Series?.Minutes)),
        ];
}
