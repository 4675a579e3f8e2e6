using System.ComponentModel;
using System.Diagnostics;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Proxies;

/// <summary>Runs the local psql against the leader or a replica, through any available proxy.</summary>
internal static class PsqlSession
{
    public static async Task<ExitCode> RunAsync(CommandContext context, PsqlRequest request, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        string user = request.User ?? topology.Postgres.MonitorUser;
        string database = request.Database ?? (user == topology.Postgres.MonitorUser ? user : "postgres");
        EnvFile env = context.ReadEnv();
        IReadOnlyList<SwarmNode> hosts = await context.ReadyNodesAsync(ServiceNames.HAProxy, cancel);
        if (hosts.Count == 0)
            throw DeployException.PreconditionMissing("No ready node has the HAProxy label.", "Run 'setup' to label the nodes.");
        int port = request.Replica ? topology.HAProxy.ReplicasPort : topology.HAProxy.PrimaryPort;
        List<(string Host, int Port)> ways = [];
        foreach (SwarmNode host in hosts)
            ways.Add(await context.Ports.ToAsync(host.Address, port, cancel));
        // A forwarded port accepts connections even if its target is down, and psql then does not try the next host.
        bool forwarded = ways[0] != (hosts[0].Address, port);
        while (forwarded && ways.Count > 1 && await PostgresPort.SilenceAsync(context, ways[0].Host, ways[0].Port, cancel) is not null)
            ways.RemoveAt(0);
        // On standard error, because standard output belongs to psql.
        if (Caution(topology, user, database) is { } caution)
            await Console.Error.WriteLineAsync(caution, cancel);
        ProcessStartInfo start =
            topology.IsDevelopment && !IsInstalled
                ? await InContainerAsync(context, request, user, database, cancel)
                : new("psql", [ConnectionString(Files(topology, context.Secrets, user), ways, user, database), .. request.Arguments]);
        // In the environment, which only this user can read; a command line everybody can. Without one psql asks.
        if (Variable(topology, user) is { } variable && env[variable] is { } password && !ScramVerifier.Is(password))
            start.Environment["PGPASSWORD"] = password;
        try
        {
            using Process psql = Process.Start(start)!;
            // Ctrl-C is psql's: it ends the query, not the session.
            Console.CancelKeyPress += static (_, e) => e.Cancel = true;
            await psql.WaitForExitAsync(CancellationToken.None);
            return psql.ExitCode == 0 ? ExitCode.Success : ExitCode.Failed;
        }
        catch (Win32Exception)
        {
            throw DeployException.PreconditionMissing(
                "psql was not found on this machine.",
                "Install it (on Debian: apt-get install postgresql-client), or run psql inside a member's container."
            );
        }
    }

    private static bool IsInstalled =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Any(static d => File.Exists(Path.Combine(d, OperatingSystem.IsWindows() ? "psql.exe" : "psql")));

    /// <summary>The psql of a member, whose container is on the local engine.</summary>
    private static async Task<ProcessStartInfo> InContainerAsync(
        CommandContext context,
        PsqlRequest request,
        string user,
        string database,
        CancellationToken cancel
    )
    {
        string container = (await RunningImage.TasksAsync(context, ServiceKind.Patroni, cancel))
            .FirstOrDefault(static t => t.Status?.State == TaskState.Running)
            ?.Status?.ContainerStatus?.ContainerID
            ?? throw DeployException.PreconditionMissing($"No member of {context.Topology.Name} is running.", "Run 'dev up'.");
        string connection = ConnectionString(
            [
                .. Files(context.Topology, context.Secrets, user)
                    .Select(static f => (f.Parameter, $"/run/secrets/{Path.GetFileName(f.Path)}")),
            ],
            [(ServiceNames.HAProxy, request.Replica ? ContainerPorts.Replicas : ContainerPorts.Primary)],
            user,
            database
        );
        string[] options = [context.Report.Interactive ? "-it" : "-i", "--env=PGPASSWORD", "--env=HOME=/tmp"];
        return new("docker", ["--host", context.Swarm.Endpoint, "exec", .. options, container, "psql", connection, .. request.Arguments]);
    }

    /// <summary>The session keeps the database's search path, on which the operator's statements rely.</summary>
    /// <returns>A warning if a privileged role opens a database that another role may control; otherwise null.</returns>
    internal static string? Caution(ClusterTopology topology, string user, string database) =>
        (user == topology.Postgres.Superuser || user == topology.Postgres.MonitorUser)
        && database != "postgres"
        && database != topology.Postgres.MonitorUser
            ? $"warning: your statements can execute the database owner's code as {user}. If you do not trust the owner, log in as "
                + "the owner instead."
            : null;

    internal static string ConnectionString(
        IReadOnlyList<(string Parameter, string Path)> files,
        IReadOnlyList<(string Host, int Port)> ways,
        string user,
        string database
    ) =>
        string.Join(
            ' ',
            (string[])
                [
                    $"host={string.Join(',', ways.Select(static w => w.Host))}",
                    $"port={string.Join(',', ways.Select(static w => w.Port))}",
                    $"user={Quoted(user)}",
                    $"dbname={Quoted(database)}",
                    "sslmode=verify-ca",
                    .. files.Select(static f => $"{f.Parameter}={Quoted(f.Path)}"),
                    "connect_timeout=5",
                    $"application_name={Quoted("hapostgres psql")}",
                ]
        );

    /// <returns>What psql verifies the server with and, for the superuser, what it shows the server.</returns>
    /// <exception cref="DeployException">The superuser's certificate is not on this machine.</exception>
    internal static IReadOnlyList<(string Parameter, string Path)> Files(ClusterTopology topology, SecretsDirectory secrets, string user)
    {
        (string, string) authority = ("sslrootcert", secrets.CaPath);
        if (user != topology.Postgres.Superuser)
            return [authority];
        string certificate = secrets.TlsFile($"{ServiceNames.InternalClient}.crt"),
            key = secrets.TlsFile($"{ServiceNames.InternalClient}.key");
        string[] missing = [.. new[] { certificate, key }.Where(static f => !File.Exists(f))];
        if (missing.Length > 0)
            throw DeployException.PreconditionMissing(
                $"{user} requires the cluster's client certificate in addition to its password. Missing on this machine: "
                    + $"{string.Join(" and ", missing)}.",
                "Restore the files, set TLS_INTERNAL_CLIENT_CRT_FILE and TLS_INTERNAL_CLIENT_KEY_FILE to their paths, or run psql "
                    + "inside a member's container."
            );
        return [authority, ("sslcert", certificate), ("sslkey", key)];
    }

    /// <returns>Which variable of .env holds the role's password; null where none does.</returns>
    internal static string? Variable(ClusterTopology topology, string user)
    {
        string? target =
            user == topology.Postgres.MonitorUser ? "monitor_password"
            : user == topology.Postgres.Superuser ? "superuser_password"
            : topology.Postgres.Roles.FirstOrDefault(r => r.Name == user)?.PasswordTarget;
        return topology.Secrets.FirstOrDefault(s => s.Target == target)?.Variable;
    }

    private static string Quoted(string value) =>
        $"'{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "\\'", StringComparison.Ordinal)}'";
}

/// <param name="Arguments">Passed to psql, such as -c and a statement.</param>
internal sealed record PsqlRequest(string? Database, string? User, bool Replica, IReadOnlyList<string> Arguments);
