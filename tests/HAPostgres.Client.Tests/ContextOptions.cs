using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace HAPostgres.Client;

internal static class ContextOptions
{
    /// <summary>
    /// Each test has a data source of its own. Npgsql's provider before 9.0.5 makes services for each, and Entity Framework ends the
    /// twenty-first of a process with an exception.
    /// </summary>
    public static DbContextOptionsBuilder OneOfMany(this DbContextOptionsBuilder options) =>
        options.ConfigureWarnings(static w => w.Log(CoreEventId.ManyServiceProvidersCreatedWarning));
}
