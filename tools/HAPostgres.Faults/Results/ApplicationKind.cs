namespace HAPostgres.Faults.Results;

/// <summary>The ways in which applications write, beside each other in every run.</summary>
internal enum ApplicationKind
{
    /// <summary><c>RunAsync</c> of HAPostgres.Client.</summary>
    Client,

    /// <summary><c>SaveChangesAsync</c> with <c>UseHAPostgres</c>.</summary>
    ClientWithEntityFramework,

    /// <summary>Npgsql alone, which repeats nothing.</summary>
    Npgsql,

    /// <summary><c>SaveChangesAsync</c> with <c>EnableRetryOnFailure</c>, Entity Framework's own retries.</summary>
    EntityFramework,
}
