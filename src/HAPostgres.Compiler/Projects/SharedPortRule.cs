namespace HAPostgres.Projects;

internal sealed class SharedPortRule : ClaimRule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG1101", "Two clusters publish the same port on one host", RuleSeverity.Error);

    protected override IEnumerable<Claim> ClaimsOf(ClusterTopology topology)
    {
        PgBouncerTopology pool = topology.PgBouncer;
        HAProxyTopology proxy = topology.HAProxy;
        EquatableArray<string> pools = pool.Unpublished ? EquatableArray.Of<string>() : pool.Hosts,
            proxies = proxy.Unpublished ? EquatableArray.Of<string>() : proxy.Hosts;
        return Claims(pools, pool.Port, "pgbouncer.port")
            .Concat(Claims(proxies, proxy.PrimaryPort, "haproxy.primaryPort"))
            .Concat(Claims(proxies, proxy.ReplicasPort, "haproxy.replicasPort"))
            .Concat(Claims(proxy.Hosts, proxy.StatsPort, "haproxy.statsPort"))
            .Concat(
                topology.Etcd.HostPort is int etcd
                    ? Claims(topology.Etcd.Members.Select(static m => m.Host).ToEquatableArray(), etcd, "etcd.hostPort")
                    : []
            );
    }

    protected override string Describe(string second, string first, IReadOnlyList<string> claims) =>
        $"{second} and {first} both publish {string.Join(", ", claims)}, but a port can be published only once per host. "
        + $"{Otherwise("port")}";

    private static IEnumerable<Claim> Claims(EquatableArray<string> hosts, int port, string setting) =>
        hosts.Select(host => new Claim(
            FormattableString.Invariant($"{host}:{port}"),
            setting,
            FormattableString.Invariant($"{port} on \"{host}\" ({setting})")
        ));
}
