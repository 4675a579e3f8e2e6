namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Something that is wrong, or will be.</summary>
/// <param name="Id">Identifies the rule. Scripts match it, so a released ID must not change.</param>
/// <param name="Where">A host, member or service.</param>
internal sealed record Finding(string Id, Severity Severity, string Where, string What)
{
    /// <summary>The host, member or service, if <see cref="Where"/> does not name it directly.</summary>
    public string Subject { get; init; } = Where;

    /// <summary>The member on which the affected clients wait for a lock or a connection; null if they do not.</summary>
    public string? WaitsOn { get; init; }

    public string Remedy { get; init; } = "";

    /// <summary>Replaces a remedy that names a single member or host if several of them share the finding.</summary>
    public string? SharedRemedy { get; init; }

    public Invocation? Command { get; init; }

    /// <summary>Whether a person must act before <see cref="Command"/> can succeed.</summary>
    public bool NeedsPerson { get; init; }

    /// <summary>Whether a member may have commits that the leader lacks. Such a finding precedes all others.</summary>
    public bool EndangersCommits { get; init; }

    public FindingRole Role { get; init; }

    /// <summary>The finding that explains this symptom; null if none does.</summary>
    public Finding? Cause { get; init; }

    /// <summary>The steps that precede the usual steps of a deployment.</summary>
    public IReadOnlyList<RepairStep> Steps { get; init; } = [];

    /// <summary>The names of the checks of <c>verify</c> that fail because of it.</summary>
    public IReadOnlyList<string> Checks { get; init; } = [];

    public bool IsCause => Role is FindingRole.Cause or FindingRole.Suspect;

    /// <summary>The place and the text as <c>doctor</c> prints them, for the message of another command.</summary>
    public string Quote => Id == "unread" ? What : $"{Where}: {What}";

    public string SeverityName => Severity.ToString().ToLowerInvariant();

    public static Finding Problem(string id, string where, string what) => new(id, Severity.Problem, where, what);

    public static Finding Outage(string id, string where, string what) => Problem(id, where, what).As(FindingRole.Cause);

    public static Finding Symptom(string id, string where, string what) => Problem(id, where, what).As(FindingRole.Symptom);

    public static Finding Warning(string id, string where, string what) => new(id, Severity.Warning, where, what);

    public static Finding Advice(string id, string where, string what) => new(id, Severity.Advice, where, what);

    /// <summary>The error of a command that cannot succeed while this finding holds.</summary>
    public DeployException Rejection() => DeployException.PreconditionMissing($"{Quote}.", Remedy);

    public Finding As(FindingRole role) => this with { Role = role };

    public Finding Fails(params string[] checks) => this with { Checks = checks };

    /// <summary>Appends sentences to the remedy.</summary>
    /// <param name="command">The repair, if the sentences name one.</param>
    public Finding Advise(string text, Invocation? command = null) =>
        this with
        {
            Remedy = $"{Remedy} {text}".Trim(),
            Command = command ?? Command,
        };

    /// <summary>Appends what a person must do before the command.</summary>
    public Finding First(string text) => Advise(text) with { NeedsPerson = true };

    public Finding Run(Invocation command, string purpose = "") =>
        Advise($"{$"{(NeedsPerson ? "Then run" : "Run")} '{command}' {purpose}".TrimEnd()}.", command);

    /// <summary>Advises once with the name, and once with a placeholder for the shared remedy.</summary>
    public Finding For(string placeholder, Func<Finding, string, Finding> advise, string? name = null) =>
        advise(this, name ?? Where) with
        {
            SharedRemedy = advise(this, $"<{placeholder}>").Remedy,
        };

    public Finding SeeLog(string placeholder, string purpose = "to find the cause", string? name = null) =>
        For(placeholder, (finding, service) => finding.Advise($"Run 'logs {service}' {purpose}."), name);
}

internal enum FindingRole
{
    Independent,

    /// <summary>It explains the symptoms that <see cref="Causes"/> permits.</summary>
    Cause,

    /// <summary>It is a symptom if a cause can explain it, and a cause otherwise.</summary>
    Suspect,

    /// <summary>A failed member, task or read. Its remedy applies only if no cause explains it.</summary>
    Symptom,
}

internal enum Severity
{
    /// <summary>Nothing fails because of it.</summary>
    Advice,

    /// <summary>The cluster works, but may not survive the next fault.</summary>
    Warning,

    /// <summary>Something does not work.</summary>
    Problem,
}
