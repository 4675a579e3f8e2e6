using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows;

/// <summary>One numbered step of an operation.</summary>
/// <param name="Kind">A stable word for JSON output, such as "restart-postgres".</param>
/// <param name="Subject">The member, service or other object that the step changes.</param>
/// <param name="Title">An imperative phrase, such as "restart patroni-b".</param>
/// <param name="Run">Must be safe to repeat after an interruption at any point.</param>
internal sealed record Step(string Kind, string Subject, string Title, Effect Effect, Func<CancellationToken, Task> Run)
{
    private const int MaxBriefLength = 100;

    /// <summary>Identifies the step across plans. The runner executes each key once per run.</summary>
    public string Key { get; init; } = $"{Kind} {Subject}";

    public string Reason { get; init; } = "";

    /// <summary>The effect of further steps that this one may turn out to need. It is previewed and approved with this step.</summary>
    public Effect MayRequire { get; init; }

    /// <summary>The members whose PostgreSQL stops, if the effect and the subject do not show them.</summary>
    public IReadOnlyList<string> Stops { get; init; } = [];

    /// <summary>Whether the step stops no member and changes no leader, although its effect interrupts clients in the same way.</summary>
    public bool KeepsMembers { get; init; }

    /// <summary>The name in traces. Queries match it, so a released name must not change.</summary>
    public string SpanName { get; init; } = Title;

    /// <summary>
    /// If true, a failure is reported after the remaining steps, and the operation counts as finished. This is for checks whose repair
    /// may need a command that the unfinished operation would block.
    /// </summary>
    public bool DefersFailure { get; init; }

    /// <summary>The progress line, which omits a long reason.</summary>
    public string Brief => ToString() is { Length: <= MaxBriefLength } full ? full : Title;

    public static IEnumerable<object> Json(IEnumerable<Step> steps) =>
        steps.Select(
            static (s, i) =>
                new
                {
                    number = i + 1,
                    kind = s.Kind,
                    subject = s.Subject,
                    reason = s.Reason,
                    text = $"{s}",
                    effect = EffectText.Word(s.Effect),
                }
        );

    public override string ToString() => Reason.Length > 0 ? $"{Title}: {Reason}" : Title;
}

/// <summary>Thrown by a step that no longer applies. The runner plans again and does not count the step.</summary>
internal sealed class ReplanException : Exception;
