using Docker.DotNet.Models;

namespace HAPostgres.Runtime.Swarm;

/// <summary>
/// A bash script that runs once, somewhere in the swarm, in an image of the cluster: the way to act on another host, or inside a
/// network that is not published, with nothing but a manager's API. Swarm's job mode is not used, because it can repeat a task.
/// </summary>
internal sealed record SwarmJob
{
    /// <summary>What it is for; part of the service's name.</summary>
    public string Purpose { get; init; } = "";

    public string Image { get; init; } = "";

    /// <summary>
    /// Whether it has to be this very image. Otherwise a service on one node takes the one that the cluster runs there: the manifest's may
    /// come to that host with the next deployment.
    /// </summary>
    public bool IsExactImage { get; init; }

    /// <summary>Run by bash. Never holds a secret: the script is part of the service's specification.</summary>
    public string Script { get; init; } = "";

    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>The node to run on; null for any.</summary>
    public string? NodeId { get; init; }

    public string User { get; init; } = "999:999";

    /// <summary>In addition to Docker's defaults.</summary>
    public string[] Capabilities { get; init; } = [];

    public IReadOnlyList<Mount> Mounts { get; init; } = [];

    /// <summary>Ids of the networks to join.</summary>
    public IReadOnlyList<string> Networks { get; init; } = [];

    public IReadOnlyList<SecretReference> Secrets { get; init; } = [];

    public IReadOnlyList<SwarmConfigReference> Configs { get; init; } = [];

    /// <summary>From creation to end, including the pull of an image. The runner scales it as <see cref="ScaledLimit.Docker"/>.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The command's timeout, if the command cannot continue without this job on this node.</summary>
    public TimeSpan LeastLimit { get; init; }

    /// <summary>What the script has, after SIGTERM, to put back what it changed: when it is removed before its end.</summary>
    public TimeSpan StopGracePeriod { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Periodically receives the last line of the running job's standard error, if it has changed.</summary>
    public Action<string>? Progress { get; init; }
}

/// <param name="Error">Standard error of the script, or why it never ran.</param>
internal sealed record SwarmJobResult(bool Started, int ExitCode, string Output, string Error)
{
    public bool Succeeded => Started && ExitCode == 0;

    public IReadOnlyList<string> Lines => Output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
