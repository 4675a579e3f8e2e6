namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Something that is wrong, or will be.</summary>
/// <param name="Where">A host, member or service.</param>
internal sealed record Finding(Severity Severity, string Where, string What, string Remedy)
{
    /// <summary>Replaces a remedy that names a single member or host if several of them share the finding.</summary>
    public string? SharedRemedy { get; init; }

    public string SeverityName => Severity.ToString().ToLowerInvariant();

    public static Finding Problem(string where, string what, string remedy) => new(Severity.Problem, where, what, remedy);

    public static Finding Warning(string where, string what, string remedy) => new(Severity.Warning, where, what, remedy);

    public static Finding Advice(string where, string what, string remedy) => new(Severity.Advice, where, what, remedy);

    /// <summary>Creates a finding whose remedy contains <paramref name="placeholder"/> in place of a name.</summary>
    /// <param name="name">The name to insert, if it differs from <paramref name="where"/>.</param>
    public static Finding For(string placeholder, Severity severity, string where, string what, string remedy, string? name = null) =>
        new(severity, where, what, remedy.Replace(placeholder, name ?? where, StringComparison.Ordinal)) { SharedRemedy = remedy };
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
