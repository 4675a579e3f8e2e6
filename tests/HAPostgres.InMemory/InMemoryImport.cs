using System.Text.Json.Nodes;
using HAPostgres.Objects;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Import;

namespace HAPostgres.InMemory;

/// <summary>Models the requests and phases of hapg_agent/importer/service.py. The state outlasts the service.</summary>
internal sealed class InMemoryImport(InMemorySwarm swarm, Func<ClusterTopology> topology)
{
    public const string Password = "password-of-the-source";

    private string? _id;

    public string Phase { get; set; } = "new";

    public bool Frozen { get; private set; }

    public bool Online { get; set; } = true;

    public bool Reversible { get; set; } = true;

    public string? Problem { get; set; }

    public string? RelayProblem { get; set; }

    /// <summary>If set, a copy fails for this reason.</summary>
    public string? CopyFailure { get; set; }

    public string[] Obstacles { get; set; } = [];

    public Dictionary<string, string> Differences { get; } = [];

    public string[] Notices { get; set; } = [];

    public long FreeBytes { get; set; } = 50L << 30;

    /// <summary>Selects the requests that receive no response.</summary>
    public Predicate<string> Ignores { get; set; } = static _ => false;

    /// <summary>Error messages by request.</summary>
    public Dictionary<string, string> Faults { get; } = [];

    /// <summary>The requests that succeeded, except "status" and "wait".</summary>
    public List<string> Done { get; } = [];

    /// <summary>Whether the item is a connection limit that keeps clients out of the copy.</summary>
    public bool Closes(ItemKey key) =>
        Phase is "copying" or "ready" or "failed"
        && key is { Kind: ItemKey.Database, What: "connectionLimit" }
        && topology().ImportFrom?.Includes(key.Name) == true;

    public JobAnswer Examine(JobRequest job) =>
        (string?)JsonNode.Parse(job.Secrets["import"])!["password"] != Password
            ? JobAnswer.Failure("password authentication failed")
            : JobAnswer.Of(
                new ImportChecks.Findings(
                    1L << 30,
                    topology().ImportFrom!.Databases.ToDictionary(static d => d.Name, static _ => "12 tables"),
                    ["A publication is created at the source."],
                    Obstacles,
                    Differences,
                    Online ? [] : ["wal_level is replica."]
                )
            );

    public JobAnswer Request(string request)
    {
        string service = $"{topology().Name}-import";
        if (swarm.RunningTasks(service).Count == 0 || Ignores(request))
            return JobAnswer.Failure("could not connect");
        IList<string> environment = swarm.Inspect(service).Spec!.TaskTemplate!.ContainerSpec!.Env!;
        // The service of release aade93c3 has its settings in one variable.
        string? id = JobRequest.Decode(environment).Request is ImportService.Serve serve
            ? serve.Settings.Id
            : (string?)JsonNode.Parse(environment.Single()["HAPG_IMPORT=".Length..])!["id"];
        if (id != _id)
            (_id, Phase) = (id, "new");
        if (Faults.TryGetValue(request, out string? fault) || Next(request) is not { } next)
            return JobAnswer.Failure(fault ?? $"the import is in the phase '{Phase}'", "rejected");
        Phase = next;
        Frozen = (Frozen || request == "freeze") && request != "thaw" && Phase is "copying" or "ready";
        if (request is not ("status" or "wait"))
            Done.Add(request);
        return JobAnswer.Of(
            new ImportProgress
            {
                Phase = Phase,
                Online = Online,
                Routes = Online,
                RelayWorks = Online && Phase is "copying" or "ready" or "failed" ? RelayProblem is null : null,
                RelayProblem = RelayProblem,
                Reversible = Reversible,
                Streams = Online,
                Frozen = Frozen,
                TotalBytes = 1L << 30,
                CopiedBytes = 1L << 29,
                LagBytes = 64,
                LagSeconds = 0.5,
                CopySeconds = 30,
                PauseSeconds = 0.25,
                Failure = Phase == "failed" ? CopyFailure : null,
                Problem = Problem,
                Notices = Notices,
            }
        );
    }

    /// <returns>Null if the request is rejected.</returns>
    private string? Next(string request) =>
        (request, Phase) switch
        {
            ("wait", "copying") when Problem is null => CopyFailure is null ? "ready" : "failed",
            ("start", "new" or "failed") => "copying",
            ("freeze", "ready") when !Frozen => "copying",
            ("freeze", "ready" or "copying") => Phase,
            ("thaw", "copying") when Frozen => "failed",
            ("promote", "ready") when Online || Frozen => "promoted",
            ("return", "promoted") => "ready",
            ("finish", "promoted" or "finished") => "finished",
            ("abandon", not ("promoted" or "finished")) => "abandoned",
            ("status" or "wait" or "start" or "thaw", _) => Phase,
            ("roles" or "verify", "ready") or ("verify" or "promote", "promoted") or ("return", "ready" or "failed") => Phase,
            _ => null,
        };
}
