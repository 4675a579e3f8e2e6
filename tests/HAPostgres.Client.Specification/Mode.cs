namespace HAPostgres.Client.Specification;

/// <summary>How a run configures its contexts.</summary>
internal enum Mode
{
    UseNpgsql,

    /// <summary>With the services that UseHAPostgres registers in the internal service provider of Entity Framework.</summary>
    UseHAPostgres,

    /// <summary>Without those services, as in an application that calls UseInternalServiceProvider.</summary>
    UseHAPostgresWithoutServices,
}
