namespace HAPostgres.Runtime.Swarm;

/// <summary>Turns a failed job into an error.</summary>
internal static class JobFailure
{
    /// <param name="failure">The start of the message, which the job's error follows.</param>
    public static void ThrowIfFailed(this SwarmJobResult result, string failure, string remedy)
    {
        if (!result.Succeeded)
            throw DeployException.Failed($"{failure}: {result.Error}.", remedy);
    }
}
