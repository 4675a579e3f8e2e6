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

    /// <summary>Starts the workload, and runs the scenario once every client works.</summary>
    Task Run(Scenario scenario);

    /// <summary>Runs the checks that follow every scenario, and lets each client of the workload complete its work.</summary>
    /// <returns>The interruptions of the workload since the start of the scenario.</returns>
    Task<Interruption[]> Check();

    /// <summary>Writes the state of the cluster to the log.</summary>
    Task Diagnose();

    Task Discard();
}
