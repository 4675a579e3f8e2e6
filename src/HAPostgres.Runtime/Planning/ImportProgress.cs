using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using static System.FormattableString;

namespace HAPostgres.Runtime.Planning;

/// <summary>The import service's response to every request. A null measurement is unknown.</summary>
internal sealed record ImportProgress
{
    public const string Subject = "the progress of the import";

    /// <summary>A value of Phase in importer/state.py.</summary>
    public string Phase { get; init; } = "";

    public bool Online { get; init; }

    /// <summary>Whether the poolers route to the source until the cutover.</summary>
    public bool Routes { get; init; }

    /// <summary>Whether the relay passed its login test. Null if the relay is not in use or was not tested.</summary>
    public bool? RelayWorks { get; init; }

    public string? RelayProblem { get; init; }

    public bool Reversible { get; init; }

    /// <summary>Whether changes are replicated from the server that accepts writes.</summary>
    public bool Streams { get; init; }

    /// <summary>Whether an offline import has stopped the writes at the source.</summary>
    public bool Frozen { get; init; }

    public string? Activity { get; init; }

    public long TotalBytes { get; init; }

    public long? CopiedBytes { get; init; }

    public long? LagBytes { get; init; }

    public double? LagSeconds { get; init; }

    public double? CopySeconds { get; init; }

    public double? PauseSeconds { get; init; }

    /// <summary>Why the copy was given up.</summary>
    public string? Failure { get; init; }

    /// <summary>An error after which the service keeps trying.</summary>
    public string? Problem { get; init; }

    public IReadOnlyList<string> Notices { get; init; } = [];

    internal bool IsPromoted => Phase is "promoted" or "finished";

    /// <summary>The name of the import service in the swarm.</summary>
    public static string ServiceOf(ClusterTopology topology) => $"{topology.Name}-{ServiceNames.Import}";

    public static Task<Observation<ImportProgress>> LookAsync(CommandContext context, CancellationToken cancel) =>
        Observation.OfAsync(() => RequestAsync(context, "status", cancel), cancel);

    /// <param name="request">A request of importer/service.py.</param>
    public static async Task<ImportProgress> RequestAsync(CommandContext context, string request, CancellationToken cancel)
    {
        (ClusterTopology topology, bool reads) = (context.Topology, request == "status");
        InternalJob job = new(context)
        {
            Networks = [$"{topology.Name}_{topology.Networks.Backend}"],
            Settings = new() { Limit = reads ? TimeSpan.FromMinutes(1) : TimeSpan.FromDays(1) },
        };
        var result = await job.RunAsync(new Request(request), cancel, acceptLocal: reads ? static _ => true : null);
        if (!result.Succeeded && result.Code != "rejected")
            throw DeployException.Failed(
                $"The import service did not respond: {result.Error}.",
                $"Run the command again. If the error persists, see 'docker service logs {ServiceOf(topology)}'."
            );
        return result.Need(
            "The import cannot continue",
            request is "finish" or "abandon"
                ? "Fix the cause, then run the command again. If the source no longer exists, add --unchecked."
                : "Fix the cause, then run the command again. 'status' shows which server accepts writes."
        );
    }

    public override string ToString()
    {
        string lag = LagBytes is null ? "the lag is unknown" : Invariant($"the lag is {LagSeconds:0.0} s ({LagBytes} B)");
        string copied = CopiedBytes is null ? "an unknown amount" : Invariant($"{CopiedBytes >> 20} MB");
        string text = Phase switch
        {
            "new" => "the copy has not started",
            "copying" => Invariant($"copied {copied} of about {TotalBytes >> 20} MB ({Activity ?? "preparing"})"),
            "ready" when Online => Invariant($"copied in {CopySeconds:0.0} s; the source accepts writes, and {lag}"),
            "ready" => Invariant($"the {(Frozen ? "final" : "trial")} copy of the offline import took {CopySeconds:0.0} s"),
            "failed" => $"the copy was given up: {Failure}. Fix the cause, then run 'deploy' to copy again",
            "promoted" when Streams => $"the cluster accepts writes and replicates them to the source; {lag}",
            "promoted" => "the cluster accepts writes, which are not replicated to the source",
            _ => $"the import is being {Phase}",
        };
        string relay = RelayWorks switch
        {
            true when Phase == "ready" => "; the relay works, so applications can use the poolers",
            false => $"; THE RELAY FAILS, so applications must connect to the source directly: {RelayProblem}",
            _ => "",
        };
        return text + relay + (Frozen ? "; WRITES ARE STOPPED" : "") + (Problem is null ? "" : $"; retrying after an error: {Problem}");
    }

    [AgentJob("import", "importer.client.send")]
    internal sealed record Request(string Command) : IAgentRequest<ImportProgress>
    {
        bool IAgentRequest<ImportProgress>.Reads => Command == "status";
    }
}
