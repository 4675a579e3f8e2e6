namespace HAPostgres.Artifacts.Shared;

/// <summary>Prometheus evaluates annotations as Go templates, and Swarm does the same with a container's environment.</summary>
internal static class GoTemplate
{
    /// <summary>A template whose output is the given text.</summary>
    public static string Literal(string text) => text.Replace("{{", "{{`{{`}}", StringComparison.Ordinal);
}
