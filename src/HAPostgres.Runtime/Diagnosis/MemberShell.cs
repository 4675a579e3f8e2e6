using static System.FormattableString;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Advice for one member. The proxies cannot select a member, and do not route to a replica that lags.</summary>
internal static class MemberShell
{
    /// <param name="purpose">The start of the sentence.</param>
    /// <param name="sql">It must contain no single quote.</param>
    public static string Advice(ClusterTopology deployed, string member, string purpose, string sql)
    {
        PostgresTopology postgres = deployed.Postgres;
        string host = deployed.Patroni.Members.FirstOrDefault(m => m.Name == member)?.Host ?? "its host",
            container = $"$(docker ps -qf label=com.docker.swarm.service.name={deployed.Name}_{member})",
            psql = Invariant($"psql -p {postgres.Port}");
        // Only a superuser with the name of the operating system user logs in without a password.
        if (postgres.Superuser != "postgres")
            psql = $"bash -c 'PGPASSWORD=$(</run/secrets/superuser_password) {psql} -U {postgres.Superuser} -d postgres \"$@\"' psql";
        return $"{purpose}, run this on {host}: docker exec {container} {psql} -c '{sql}'.";
    }
}
