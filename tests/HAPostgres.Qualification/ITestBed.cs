namespace HAPostgres.Qualification;

/// <summary>The place where <see cref="Runner"/> runs the scenarios. It has at most one cluster.</summary>
internal interface ITestBed
{
    /// <summary>The log of the current scenario.</summary>
    TextWriter Log { get; set; }

    /// <summary>The current release and PostgreSQL version of the cluster, or null if there is none.</summary>
    Origin? Deployed { get; }

    /// <returns>The version of Docker Engine on the hosts.</returns>
    Task<string> Deploy(Origin origin);

    Task Run(Scenario scenario);

    /// <summary>Runs the checks that follow every scenario.</summary>
    Task Check();

    /// <summary>Writes the state of the cluster to the log.</summary>
    Task Diagnose();

    Task Discard();
}
