namespace HAPostgres.Runtime.Agent;

/// <summary>A job's result, or why there is none.</summary>
/// <param name="code">Null on success. Otherwise, the job's error code or a constant of <see cref="AgentProtocol"/>.</param>
internal sealed class AgentResult<T>(T? value, string? code = null, string error = "")
{
    public bool Succeeded => code is null;

    public string? Code => code;

    public string Error => error;

    /// <summary>The warnings that a job with a response has written to standard error.</summary>
    public string Log { get; init; } = "";

    /// <exception cref="DeployException">The job failed.</exception>
    public T Value => Succeeded ? value! : throw DeployException.Failed(error, "Run 'status' to check the members.");

    public Observation<T> Observed => Succeeded ? Observation.Seen(Value) : Observation.NotSeen<T>(error);

    /// <param name="failure">The start of the message, which the job's error follows.</param>
    public T Need(string failure, string remedy) => Succeeded ? Value : throw DeployException.Failed($"{failure}: {error}.", remedy);
}
