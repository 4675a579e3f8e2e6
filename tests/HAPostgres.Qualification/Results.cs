using System.Text.Json;
using System.Text.Json.Serialization;

namespace HAPostgres.Qualification;

/// <summary>The results file.</summary>
/// <param name="Commit">Ends with "-dirty" if the code has uncommitted changes.</param>
/// <param name="Date">The start of the run.</param>
internal sealed record Results(string Commit, DateTimeOffset Date, string Part, ScenarioResult[] Scenarios)
{
    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.KebabCaseLower) },
    };

    /// <summary>The version of Docker Engine on the lab's hosts, or null if no cluster was deployed.</summary>
    public string? Engine { get; set; }

    /// <summary>The duration so far, including builds and deployments.</summary>
    public int Seconds { get; set; }

    public int Count(Verdict verdict) => Scenarios.Count(s => s.Result == verdict);

    public void Save(string path)
    {
        File.WriteAllText($"{path}.new", JsonSerializer.Serialize(this, s_json) + "\n");
        File.Move($"{path}.new", path, overwrite: true);
    }
}

/// <param name="Seconds">Includes the common checks, but not the deployment of a new cluster.</param>
/// <param name="Error">The first line of the error. The scenario's log has the rest.</param>
internal sealed record ScenarioResult(string Name, Verdict Result = Verdict.NotRun, int? Seconds = null, string? Error = null);

internal enum Verdict
{
    NotRun,
    Passed,
    Failed,
}
