namespace HAPostgres;

/// <summary>One mistake in a manifest.</summary>
/// <param name="Message">What is wrong, why, and what to write instead.</param>
/// <param name="Location">The value at fault, or the nearest thing to it that the manifest holds.</param>
internal sealed record ManifestDiagnostic(RuleDescriptor Rule, string Message, SourceLocation Location)
{
    /// <summary>The other values that take part, where two or more conflict. Never <see cref="Location"/> itself.</summary>
    public EquatableArray<SourceLocation> Related { get; init; }

    /// <summary>The path of the value that the rule reports, even if the manifest omits that value.</summary>
    internal string Subject { get; init; } = "";

    /// <summary>The path of the value at <see cref="Location"/>. Empty if the manifest contains none of the values at fault.</summary>
    internal string Place { get; init; } = "";

    /// <summary>The words for each alternative, if <see cref="AdviceTrials"/> may omit some of them from the message.</summary>
    internal EquatableArray<string> Options { get; init; }

    internal AdviceChoice Choice { get; init; }

    /// <summary>The alternatives that the message recommends. The edits of any one alternative resolve the diagnostic.</summary>
    internal EquatableArray<EquatableArray<ManifestEdit>> Advice { get; init; }

    /// <summary>The form that compilers use: <c>file(line,column): error HAPG1001: message</c>, counted from 1.</summary>
    public override string ToString() => $"{Location}: {(Rule.Severity == RuleSeverity.Error ? "error" : "warning")} {Rule.Id}: {Message}";
}
