namespace HAPostgres.Manifests;

internal sealed class EtcdSettings
{
    [Setting("The etcd members and their hosts.", Derived = "the first 5 hosts if there are at least 5, otherwise the first 3")]
    public List<EtcdMemberSettings>? Members { get; set; }

    [Setting(
        "The initial cluster token, which distinguishes this etcd cluster from others.",
        Derived = "the cluster name",
        Pattern = NamePatterns.ClusterName,
        PatternText = NamePatterns.ClusterNameText
    )]
    public string? Token { get; set; }

    [Setting(
        "The interval between heartbeats from the etcd leader. Set it to about the round-trip time between hosts.",
        Default = "100ms",
        Min = "10ms",
        Max = "10s"
    )]
    public Duration HeartbeatInterval { get; set; }

    [Setting("How long an etcd member waits for a heartbeat before it starts an election.", Default = "1s", Min = "50ms", Max = "50s")]
    public Duration ElectionTimeout { get; set; }

    [Setting("The database size at which etcd rejects writes.", Default = "2GB", Min = "64MB", Max = "8GB")]
    public ByteSize QuotaBackend { get; set; }

    [Setting(
        "A host port that etcd members use as a fallback if the overlay network has no route between them. This can last up to a minute "
            + "after a network partition. The port accepts only the etcd certificate.",
        Derived = "none (members use only the overlay network)",
        Min = "1",
        Max = "65535"
    )]
    public int? HostPort { get; set; }

    [Setting("The container image.", Derived = "the HAPostgres image", Pattern = NamePatterns.Image, PatternText = NamePatterns.ImageText)]
    public string? Image { get; set; }

    [Setting("Resource limits and reservations for each member.")]
    public ResourceSettings Resources { get; set; } = new();
}

[Shorthand(nameof(Host))]
internal sealed class EtcdMemberSettings
{
    [Setting("The host that the member runs on.", Required = true)]
    public string? Host { get; set; }

    [Setting(
        "The name of the member and of its service.",
        Derived = "`etcd-HOST`",
        Pattern = NamePatterns.ServiceName,
        PatternText = NamePatterns.ClusterNameText
    )]
    public string? Name { get; set; }
}
