namespace HAPostgres.Client.Differential;

/// <summary>Application code that runs unchanged on plain Npgsql and on the client.</summary>
internal sealed record Scenario(string Name, Func<Application, Task> Code)
{
    /// <summary>Whether the client must reach the fault-free outcome after every fault, even if plain Npgsql fails.</summary>
    public bool Survives { get; init; }

    /// <summary>If set, the client rejects the code immediately, with a message that contains this alternative.</summary>
    public string? Instead { get; init; }

    /// <summary>If set, the client does not retry after a lost INSERT, and its error contains this text.</summary>
    public string? Refusal { get; init; }

    /// <summary>The exception that plain Npgsql throws without a fault. It keeps a broken scenario from passing on both sides.</summary>
    public string? Throws { get; init; }

    /// <summary>
    /// Whether plain Npgsql connects to one working host. It is set if the multi-host data source fails the scenario without a fault, so
    /// that the client is held to the better behavior.
    /// </summary>
    public bool PlainUsesOneHost { get; init; }

    /// <summary>Connection string settings for both sides.</summary>
    public string Settings { get; init; } = "";

    public static Scenario Survivor(string name, Func<Application, Task> code) => new(name, code) { Survives = true };

    /// <summary>Code that uses only synchronous methods.</summary>
    public static Func<Application, Task> Sync(Action<Application> code) => app => Task.Run(() => code(app));
}

/// <summary>What the application observed, and what the databases contain afterwards.</summary>
internal sealed record Outcome(string? Result, string? Error, string Rows);

/// <summary>One execution of a scenario.</summary>
/// <param name="Runs">How often the bodies of its units of work started.</param>
internal sealed record Execution(Outcome Outcome, int Runs, Exception? Exception)
{
    public override string ToString() => $"{Outcome}, {Runs} runs {Exception}";
}
