namespace HAPostgres.Changes;

/// <summary>The message of a change rule, and the edits that it recommends.</summary>
internal sealed class Violation
{
    /// <param name="message">Writes the message, and records each recommended edit in the <see cref="HAPostgres.Advice"/>.</param>
    public Violation(Func<Advice, string> message)
    {
        var advice = new Advice(static path => path);
        Message = message(advice);
        Advice = advice.Alternatives;
    }

    public string Message { get; }

    public EquatableArray<EquatableArray<ManifestEdit>> Advice { get; }

    /// <summary>Converts a message that recommends no edit.</summary>
    public static implicit operator Violation(string message) => new(_ => message);
}
