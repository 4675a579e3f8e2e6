using System.Text.Json;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Workflows.Members;
using HAPostgres.Runtime.Workflows.Restore;

namespace HAPostgres.InMemory;

/// <summary>A backup repository: what it holds, and what one-shot services did with it.</summary>
internal sealed class InMemoryRepository(InMemorySwarm swarm)
{
    /// <summary>What pgBackRest says of it.</summary>
    public string Info { get; set; } = "[]";

    /// <summary>What recovery-path decides.</summary>
    public Recovery.Selection Selection { get; set; } =
        new(new("backup-c", 1, "20261130-100000F", false, 2, "000000030000000000000006", 3), null);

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

    /// <summary>Further fields of its facts, each preceded by a comma.</summary>
    public string MoreFacts { get; set; } = "";

    /// <summary>Why its host does not answer; null where it does.</summary>
    public string? Silence { get; set; }

    /// <summary>Whose its archive is, as archive-owner says it: "ours", "free" or "others".</summary>
    public string Owner { get; set; } = "ours";

    /// <summary>Whether another cluster writes into it.</summary>
    public bool HasForeignWal { get; set; }

    /// <summary>Why it takes nothing of this cluster; empty where it does.</summary>
    public string Refusal { get; set; } = "";

    public JobAnswer Own(JobRequest job, string action)
    {
        if (Faults.TryGetValue(job.Purpose, out string? fault))
            return JobAnswer.Failure(fault);
        if (action == "show")
            return JobAnswer.Of(Owner);
        Done.Add(action);
        bool takes = action.StartsWith("take", StringComparison.Ordinal);
        if (takes && HasForeignWal)
            return JobAnswer.Failure("python3 exited with code 3", "foreign-wal");
        if (takes)
            Owner = "ours";
        return JobAnswer.Of("");
    }

    public JobAnswer Archive(JobRequest job, string? leader) =>
        Faults.TryGetValue(job.Purpose, out string? fault) ? JobAnswer.Failure(fault)
        : job.Request is FinalWal.Push ? JobAnswer.Done
        : leader is null ? JobAnswer.Failure("could not connect to server")
        : JobAnswer.Of(leader);

    public JobAnswer List() => JobAnswer.Of(new[] { JsonElement.Parse(Info) });

    public JobAnswer Verify(JobRequest job)
    {
        Note(job);
        return Verified.Length > 0 ? JobAnswer.Of(JsonElement.Parse(Verified)) : JobAnswer.Failure("backup-verify exited with code 1");
    }

    public JobAnswer Facts()
    {
        if (Silence is { } reason)
            return JobAnswer.Failure(reason);
        string verified = Verified.Length > 0 ? Verified : "null";
        string facts = $$"""
            {"due": null, "dueSince": null, "gaps": {{Gaps}}, "verified": {{verified}}, "verificationDueSince": null{{MoreFacts}} }
            """;
        return JobAnswer.Of(new BackupProbe.FactsResponse(JsonElement.Parse(facts), Refusal.Length > 0 ? Refusal : null));
    }

    public JobAnswer Run(JobRequest job)
    {
        During(job);
        if (Faults.TryGetValue(job.Purpose, out string? fault))
            return JobAnswer.Failure(fault);
        Note(job);
        return job.Request switch
        {
            Recovery.RestoreData => JobAnswer.Of(new Recovery.Recovered("2026-11-30 10:41:58+00", 3, null, [])),
            RestorePointWriter.Create => JobAnswer.Of(new RestorePointWriter.Point("0/6000128", "2026-11-30 10:41:58.123")),
            MemberData.Discard => JobAnswer.Of(Array.Empty<string>()),
            _ => JobAnswer.Done,
        };
    }

    private void Note(JobRequest job) =>
        Done.Add(job.NodeId is { } node ? $"{job.Purpose} {swarm.InspectNode(node).Description!.Hostname}" : job.Purpose);
}
