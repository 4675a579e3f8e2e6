using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Rotation;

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
    public string[] Differing(JobRequest job, Dictionary<string, string> roles) =>
        [.. roles.Keys.Where(role => _passwords.TryGetValue(role, out string? password) && password != job.Secrets[roles[role]])];

    public JobAnswer Change(JobRequest job, PasswordChange.Request request)
    {
        if (request.Waits && !LetsCertificatesIn)
            return JobAnswer.Failure("does not accept certificate authentication for the superuser");
        if (!LetsCertificatesIn && job.Secrets["superuser_password"] != _passwords[topology().Postgres.Superuser])
            return JobAnswer.Failure("password authentication failed for user \"postgres\"");
        if (request.Second is { Length: > 0 } second)
            _passwords.TryAdd(second, "");
        if (request.Dropped is { Length: > 0 } dropped)
            _passwords.Remove(dropped);
        foreach ((string role, string file) in request.Roles)
        {
            if (!_passwords.ContainsKey(role))
                return JobAnswer.Failure($"role \"{role}\" does not exist");
            _passwords[role] = job.Secrets[file];
        }
        return JobAnswer.Done;
    }

    /// <returns>Null if the job has the password of the monitor.</returns>
    public string? MonitorError(JobRequest job) =>
        _passwords.TryGetValue(topology().Postgres.MonitorUser, out string? password) && job.Secrets["monitor_password"] != password
            ? "password authentication failed"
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
                string second = (container.Env ?? []).FirstOrDefault(static e =>
                    e.StartsWith("HAPG_LOOKUP_ROLE=", StringComparison.Ordinal)
                ) ?? "";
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
