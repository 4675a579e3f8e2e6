using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>The cause of an outage. <c>doctor</c> prints it, and <see cref="ClusterRepair"/> executes its steps.</summary>
internal sealed record Fault(string Where, string What)
{
    public const string Deploy = "deploy";

    /// <summary>The arguments of hapg, or a docker command line; null if no command is known to help.</summary>
    public string? Command { get; init; } = Deploy;

    /// <summary>What a person must do before the command, in complete sentences.</summary>
    public string? Manual { get; init; }

    /// <summary>What else a person should know, in complete sentences.</summary>
    public string? Note { get; init; }

    /// <summary>Whether it can explain failed members and failed reads.</summary>
    public bool HasConsequences { get; init; } = true;

    /// <summary>Empty if the command needs no step beyond its usual ones.</summary>
    public IReadOnlyList<Step> Steps { get; init; } = [];

    /// <returns>The faults, each before those that it can cause.</returns>
    public static IReadOnlyList<Fault> All(CommandContext context, Evidence evidence, bool mayReplaceCa = false) =>
        [
            .. new CertificateFaults(context, evidence, mayReplaceCa).Find(),
            .. new HostFaults(context, evidence).Find(),
            .. ServiceFaults.Find(context, evidence),
            .. new EtcdFaults(context, evidence).Find(),
            .. new SettingFaults(context, evidence).Find(),
            .. new AccessFaults(context, evidence).Find(),
        ];
}
