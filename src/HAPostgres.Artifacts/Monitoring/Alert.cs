namespace HAPostgres.Artifacts.Monitoring;

/// <summary>An alert of Prometheus.</summary>
/// <param name="After">How long the expression must hold.</param>
/// <param name="Expression">In PromQL; <c>$</c> in a selector stands for this cluster.</param>
/// <param name="Summary">What is wrong, and where; Prometheus fills in <c>{{ $labels.… }}</c>.</param>
/// <param name="Meaning">What follows from it.</param>
/// <param name="Remedy">What to do.</param>
internal sealed record Alert(
    string Name,
    Severity Severity,
    Duration After,
    string Expression,
    string Summary,
    string Meaning,
    string Remedy
);

internal enum Severity
{
    /// <summary>For the next working day.</summary>
    Warning,

    /// <summary>Clients notice it, or will with the next fault: for now.</summary>
    Critical,
}
