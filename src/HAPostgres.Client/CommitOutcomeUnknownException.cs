namespace HAPostgres.Client;

/// <summary>A transaction may have committed, and its outcome could not be determined.</summary>
/// <param name="token">Pass it to <see cref="HAPostgresDataSource.ResolveAsync"/> within 55 minutes.</param>
/// <param name="innerException">The reason why the outcome could not be determined.</param>
public sealed class CommitOutcomeUnknownException(Guid token, Exception innerException)
    : Exception($"The outcome of transaction {token} is unknown. {innerException?.Message}", innerException)
{
    public Guid Token => token;
}
