using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Commands in the containers of a cluster's members, for which PostgreSQL's programs find the member's own server.</summary>
internal sealed class MemberShell(Lab lab, ClusterTopology topology)
{
    public async Task<string> RunAsync(string host, string script)
    {
        string container = await lab.Container(host, $"{topology.Name}_patroni-{host}");
        string own = $"export PGHOST=/run/postgresql PGUSER={topology.Postgres.Superuser}; {script}";
        return (await lab.Docker(host, "exec", container, "bash", "-euc", own)).Succeeded().Output;
    }
}
