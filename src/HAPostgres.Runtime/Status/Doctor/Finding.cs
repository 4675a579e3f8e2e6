using System.Text.RegularExpressions;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Something that is wrong, or will be.</summary>
/// <param name="Where">A host, member or service.</param>
internal sealed partial record Finding(Severity Severity, string Where, string What, string Remedy)
{
    /// <summary>Replaces a remedy that names a single member or host if several of them share the finding.</summary>
    public string? SharedRemedy { get; init; }

    /// <summary>
    /// The repair, as arguments of hapg or a docker command line. The default is the command that the remedy starts with, so that the two
    /// cannot differ. An unfinished operation stores only that text.
    /// </summary>
    public string? Command { get; init; } = LeadingCommand().Match(Remedy) is { Success: true } found ? found.Groups[1].Value : null;

    /// <summary>Whether a person must act before <see cref="Command"/> can succeed.</summary>
    public bool NeedsPerson { get; init; }

    public FindingRole Role { get; init; }

    /// <summary>The finding that explains this symptom; null if none does.</summary>
    public Finding? Cause { get; init; }

    public Finding AsSymptom() => this with { Role = FindingRole.Symptom };

    public static Finding Of(Fault fault)
    {
        string? run = fault.Command is null ? null : $"{(fault.Manual is null ? "Run" : "Then run")} '{fault.Command}'.";
        return new(Severity.Problem, fault.Where, fault.What, string.Join(' ', new[] { fault.Manual, run, fault.Note }.OfType<string>()))
        {
            Command = fault.Command,
            NeedsPerson = fault.Manual is not null,
            Role = fault.HasConsequences ? FindingRole.Cause : FindingRole.Independent,
        };
    }

    public string SeverityName => Severity.ToString().ToLowerInvariant();

    public static Finding Problem(string where, string what, string remedy) => new(Severity.Problem, where, what, remedy);

    public static Finding Warning(string where, string what, string remedy) => new(Severity.Warning, where, what, remedy);

    public static Finding Advice(string where, string what, string remedy) => new(Severity.Advice, where, what, remedy);

    /// <summary>Creates a finding whose remedy contains <paramref name="placeholder"/> in place of a name.</summary>
    /// <param name="name">The name to insert, if it differs from <paramref name="where"/>.</param>
    public static Finding For(string placeholder, Severity severity, string where, string what, string remedy, string? name = null) =>
        new(severity, where, what, remedy.Replace(placeholder, name ?? where, StringComparison.Ordinal)) { SharedRemedy = remedy };

    [GeneratedRegex("^Run '(?!logs|status|plan|backup check|sysctl|echo)([^'<]+)'", RegexOptions.None, matchTimeoutMilliseconds: 5000)]
    private static partial Regex LeadingCommand();
}

internal enum FindingRole
{
    Independent,

    /// <summary>It explains the symptoms.</summary>
    Cause,

    /// <summary>A failed member, task or read. Its remedy applies only if no cause is known.</summary>
    Symptom,
}

internal enum Severity
{
    /// <summary>Worth knowing; nothing fails by it now.</summary>
    Advice,

    /// <summary>The cluster runs, but the next fault will hurt.</summary>
    Warning,

    /// <summary>Something does not work.</summary>
    Problem,
}
