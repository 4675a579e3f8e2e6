using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.InMemory;

/// <summary>Passwords of roles in PostgreSQL, and who gets in with what a container has.</summary>
internal sealed class InMemoryRoles(InMemorySwarm swarm, Func<ClusterTopology> topology, Func<JsonObject> dynamic)
{
    private static readonly string[] s_certified = ["superuser_password", "replication_password", "rewind_password"];

    private readonly Dictionary<string, string> _passwords = [];

    public IReadOnlyDictionary<string, string> Passwords => _passwords;

    // pg_hba takes the first line that matches.
    private bool LetsCertificatesIn =>
        dynamic()["postgresql"]?["pg_hba"]?[0]?.ToString().EndsWith(" trust clientcert=verify-ca", StringComparison.Ordinal) == true;

    /// <summary>The first member gives roles the passwords that it finds.</summary>
    public void Settle()
    {
        if (_passwords.Count > 0 || MemberServices.Of(topology(), swarm.Services).FirstOrDefault(Patroni) is not { } member)
            return;
        IReadOnlyDictionary<string, string> mounted = swarm.Objects.MountedBy(member.Service.Spec!.TaskTemplate!.ContainerSpec!);
        foreach (RolePassword role in RolePassword.All(topology()))
            _passwords[role.Role] = mounted[role.Target];
    }

    /// <summary>A change that comes with the data of the cluster that this one follows.</summary>
    public void Replay(string role, string password) => _passwords[role] = password;

    public List<AccessBarrier> Barriers { get; } = [];

    /// <summary>The roles whose password is not the one that the job has.</summary>
    public string[] Differing(JobRequest job) =>
        [
            .. job.Words("HAPG_ROLES")
                .Select(static w => w.Split('='))
                .Where(w => _passwords.TryGetValue(w[0], out string? password) && password != job.Secrets[w[1]])
                .Select(static w => w[0]),
        ];

    public JobAnswer Change(JobRequest job)
    {
        if (job["HAPG_WAIT"] == "1" && !LetsCertificatesIn)
            return new JobAnswer("", 1, "does not accept certificate authentication for the superuser");
        if (!LetsCertificatesIn && job.Secrets["superuser_password"] != _passwords[job["HAPG_SUPERUSER"]])
            return new JobAnswer("", 1, "password authentication failed for user \"postgres\"");
        if (job["HAPG_SECOND"] is { Length: > 0 } second)
            _passwords.TryAdd(second, "");
        if (job["HAPG_DROP"] is { Length: > 0 } dropped)
            _passwords.Remove(dropped);
        foreach (string[] word in job.Words("HAPG_ROLES").Select(static w => w.Split('=')))
        {
            if (!_passwords.ContainsKey(word[0]))
                return new JobAnswer("", 1, $"role \"{word[0]}\" does not exist");
            _passwords[word[0]] = job.Secrets[word[1]];
        }
        return new JobAnswer("");
    }

    /// <returns>
    /// What a one-shot service hears that logs in at members as the monitor with another password; null where it has the right one.
    /// </returns>
    public JobAnswer? Refuses(JobRequest job) =>
        _passwords.TryGetValue(topology().Postgres.MonitorUser, out string? password) && job.Secrets["monitor_password"] != password
            ? new JobAnswer(string.Join('\n', job.Words("HAPG_MEMBERS").Select(static m => $"silent|{m}|password authentication failed")))
            : null;

    /// <summary>Members and poolers that run and could not log in now.</summary>
    public IReadOnlyList<string> LockedOut()
    {
        List<string> found = [];
        foreach (
            SwarmService service in swarm.Services.Where(s => s.Spec!.Name!.StartsWith($"{topology().Name}_", StringComparison.Ordinal))
        )
        {
            foreach (TaskResponse task in swarm.ListTasks(new() { Filters = Filters.Of("service", service.ID!) }).Where(Runs))
            {
                ContainerSpec container = task.Spec!.ContainerSpec!;
                IReadOnlyDictionary<string, string> mounted = swarm.Objects.MountedBy(container);
                bool pooler = service.Spec!.Name == $"{topology().Name}_{ServiceNames.PgBouncer}";
                string second =
                    (container.Env ?? []).FirstOrDefault(static e => e.StartsWith("HAPG_LOOKUP_ROLE=", StringComparison.Ordinal)) ?? "";
                found.AddRange(
                    RolePassword
                        .Own(topology())
                        .Where(r => pooler ? r.Target == "pgbouncer_password" : s_certified.Contains(r.Target) && !LetsCertificatesIn)
                        .Where(r => mounted.ContainsKey(r.Target))
                        .Select(r => pooler && second.Length > 0 ? r with { Role = second.Split('=')[1] } : r)
                        .Where(r => _passwords.GetValueOrDefault(r.Role) != mounted[r.Target])
                        .Select(r => $"{service.Spec.Name} as {r.Role}")
                );
            }
        }
        return found;
    }

    private static bool Runs(TaskResponse task) => task.Status!.State == TaskState.Running;

    private static bool Patroni(DeployedMember member) => member.Kind == MemberKind.Patroni;
}
