namespace HAPostgres.InMemory;

/// <summary>A backup repository: what it holds, and what one-shot services did with it.</summary>
internal sealed class InMemoryRepository(InMemorySwarm swarm)
{
    /// <summary>What pgBackRest says of it.</summary>
    public string Info { get; set; } = "[]";

    /// <summary>What recovery-path decides.</summary>
    public string Path { get; set; } =
        """
            {"repository": "backup-c", "number": 1, "backup": "20261130-100000F", "damaged": false, "timeline": 2,
              "newest": "000000030000000000000006", "lastTimeline": 3}
            """;

    /// <summary>Why one-shot services fail, by their purpose.</summary>
    public Dictionary<string, string> Faults { get; } = [];

    /// <summary>Each with its host, in order.</summary>
    public List<string> Done { get; } = [];

    /// <summary>Called while a one-shot service runs.</summary>
    public Action<JobRequest> During { get; set; } = static _ => { };

    /// <summary>What backup-verify wrote last; empty where it never ran.</summary>
    public string Verified { get; set; } = "";

    /// <summary>WAL files that its archive misses, as pairs of the first and the last.</summary>
    public string Gaps { get; set; } = "[]";

    /// <summary>Why its host does not answer; null where it does.</summary>
    public string? Silence { get; set; }

    /// <summary>Whose its archive is, as archive-owner says it: "ours", "free" or "others".</summary>
    public string Owner { get; set; } = "ours";

    /// <summary>Whether another cluster writes into it.</summary>
    public bool HasForeignWal { get; set; }

    /// <summary>Why it takes nothing of this cluster; empty where it does.</summary>
    public string Refusal { get; set; } = "";

    public JobAnswer Own(JobRequest job)
    {
        string action = job["HAPG_ACTION"];
        if (Faults.TryGetValue(job.Purpose, out string? fault))
            return new JobAnswer("", 1, fault);
        if (action == "show")
            return new JobAnswer($$"""{"owner": "{{Owner}}"}""");
        Done.Add(action);
        bool takes = action.StartsWith("take", StringComparison.Ordinal);
        if (takes && HasForeignWal)
            return new JobAnswer("", 3);
        if (takes)
            Owner = "ours";
        return new JobAnswer("");
    }

    public JobAnswer Archive(JobRequest job, string leader) =>
        Faults.TryGetValue(job.Purpose, out string? fault) ? new("", 1, fault) : new($"leader={leader}");

    public JobAnswer List() => new(Info.ReplaceLineEndings("") + "\n");

    public JobAnswer Verify(JobRequest job)
    {
        Note(job);
        return new JobAnswer(Verified);
    }

    public JobAnswer Facts() =>
        Silence is { } reason
            ? new JobAnswer("", 1, reason)
            : new JobAnswer(
                $$"""
                {"due": null, "dueSince": null, "gaps": {{Gaps}}, "verified": {{(
                    Verified.Length > 0 ? Verified : "null"
                )}}, "verificationDueSince": null}
                {{Refusal}}
                """
            );

    public JobAnswer Run(JobRequest job)
    {
        During(job);
        if (Faults.TryGetValue(job.Purpose, out string? fault))
            return new JobAnswer("", 1, fault);
        Note(job);
        return new JobAnswer(
            job.Purpose switch
            {
                "restore" => "recovered|2026-11-30 10:41:58+00|3",
                "restore-point" => "0/6000128|2026-11-30 10:41:58.123",
                _ => "",
            }
        );
    }

    private void Note(JobRequest job) =>
        Done.Add(job.NodeId is { } node ? $"{job.Purpose} {swarm.InspectNode(node).Description!.Hostname}" : job.Purpose);
}
