using System.Text;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>The cluster's secrets: values on the operator's machine, and copies in the swarm.</summary>
internal sealed class SecretStore(SwarmClient swarm, ClusterTopology topology, SecretsDirectory secrets)
{
    public async Task<IReadOnlySet<string>> InSwarmAsync(CancellationToken cancel) => (await SwarmSecrets.ReadAsync(swarm, cancel)).Names;

    public IReadOnlyList<SecretFile> Missing(IReadOnlySet<string> inSwarm) => [.. topology.Secrets.Where(s => !inSwarm.Contains(s.Name))];

    /// <summary>
    /// Makes the passwords and certificates that are nowhere yet; never one that the swarm has already under another value.
    /// </summary>
    /// <param name="hosts">Names and addresses for the certificates that clients see.</param>
    /// <param name="owner">For which cluster of which swarm they are.</param>
    /// <returns>What was made.</returns>
    public IReadOnlyList<string> CompleteLocally(IReadOnlySet<string> inSwarm, IReadOnlyCollection<string> hosts, SecretsOwner owner)
    {
        EnvFile env = secrets.ReadEnv();
        List<string> passwords =
        [
            .. Missing(inSwarm).Where(s => !s.Given && s.Variable.Length > 0 && env[s.Variable] is null).Select(static s => s.Variable),
        ];
        List<IGrouping<string, SecretFile>> incomplete =
        [
            .. topology
                .Secrets.Where(static s => !s.Given && s.Variable.Length == 0)
                .GroupBy(PairOf)
                .Where(p => p.Any(s => !inSwarm.Contains(s.Name)) && p.Any(s => !File.Exists(LocalFile(s)))),
        ];
        if (passwords.Count == 0 && incomplete.Count == 0)
            return [];
        Check(incomplete, inSwarm);
        secrets.Open(owner);
        List<string> made = [.. env.Complete(passwords)];
        if (incomplete.Count > 0)
            made.AddRange(new Certificates(secrets.TlsDirectory, topology).Complete([.. incomplete.Select(static p => p.Key)], hosts));
        return made;
    }

    /// <summary>Credentials of repositories come from whoever runs the bucket or the server.</summary>
    /// <exception cref="DeployException">One that the swarm lacks is not on this machine either.</exception>
    public void CheckCredentials(IReadOnlySet<string> inSwarm)
    {
        EnvFile env = secrets.ReadEnv();
        SecretFile[] absent =
        [
            .. Missing(inSwarm).Where(s => s.Given && (s.Variable.Length > 0 ? env[s.Variable] is null : !File.Exists(LocalFile(s)))),
        ];
        if (absent.Length == 0)
            return;
        if (Array.Find(absent, static s => s.Kind == SecretKind.Configuration) is { } file)
            throw DeployException.PreconditionMissing(
                $"The swarm has no secret '{file.Name}', which secrets.names specifies for {file.Key}. 'setup' cannot generate it.",
                $"Create it from your file: docker secret create {file.Name} {file.Key}"
            );
        string[] variables = [.. absent.Select(static s => s.Variable).Where(static v => v.Length > 0)];
        SecretFile[] files = [.. absent.Where(static s => s.Variable.Length == 0)];
        string[] wanted =
        [
            .. variables.Length > 0 ? [$"set {string.Join(" and ", variables)} in {env.Path}"] : Array.Empty<string>(),
            .. files.Length > 0 ? [$"create {string.Join(" and ", files.Select(LocalFile))}, readable only by you"] : Array.Empty<string>(),
        ];
        throw DeployException.PreconditionMissing(
            $"The credentials of {string.Join(", ", absent.Select(static s => s.Repository).Distinct())} are missing, and 'setup' "
                + "cannot generate them.",
            $"Get them from the operator of the bucket or server, then {string.Join(", and ", wanted)}. In a pipeline, set "
                + $"{string.Join(", ", variables.Concat(files.Select(static s => GivenSecrets.TlsVariable(s.Key))))}."
        );
    }

    private void Check(List<IGrouping<string, SecretFile>> incomplete, IReadOnlySet<string> inSwarm)
    {
        List<SecretFile> absent = [.. incomplete.SelectMany(static p => p).Where(s => !File.Exists(LocalFile(s)))];
        CheckGiven(absent);
        if (absent.Count > 0 && inSwarm.Contains(SwarmName("ca.crt")) && !File.Exists(secrets.CaPath))
            throw DeployException.PreconditionMissing(
                $"Cannot create {Keys(absent)}: the swarm already has a CA, but {secrets.CaPath} is missing.",
                "Copy the secrets directory from the machine that first ran 'setup'. Running services would not trust a new CA."
            );
        if (incomplete.Find(p => p.Any(s => inSwarm.Contains(s.Name))) is { } torn)
        {
            string names = string.Join(", ", torn.Where(s => inSwarm.Contains(s.Name)).Select(static s => s.Name));
            throw DeployException.PreconditionMissing(
                $"The pair {Keys(torn)} is incomplete: the swarm has only {names}, and {secrets.TlsDirectory} is missing "
                    + $"{Keys(torn.Where(absent.Contains))}.",
                "Copy the secrets directory from the machine that first ran 'setup'. Alternatively, if no service uses the secret, "
                    + $"run: docker secret rm {names}"
            );
        }
    }

    // A pipeline's certificates have one authority, and what is made here would have another.
    private void CheckGiven(List<SecretFile> absent)
    {
        if (absent.Count == 0 || !topology.Secrets.Any(s => !s.Given && s.Variable.Length == 0 && secrets.Given.TlsFile(s.Key) is not null))
            return;
        string missing = string.Join(", ", absent.Select(static s => GivenSecrets.TlsVariable(s.Key)));
        throw DeployException.PreconditionMissing(
            $"The environment provides some certificates and keys, but not {missing}.",
            "Set all of these variables, or none."
        );
    }

    /// <summary>Values that the swarm has and this machine lacks, with what will miss them.</summary>
    public IReadOnlyList<string> LocalGaps(IReadOnlySet<string> inSwarm)
    {
        EnvFile env = secrets.ReadEnv();
        List<string> gaps =
        [
            .. topology
                .Secrets.Where(s => !s.Given && s.Variable.Length > 0 && inSwarm.Contains(s.Name) && env[s.Variable] is null)
                .Select(s => $"{s.Variable} ({Use(s.Target)})"),
        ];
        if (inSwarm.Contains(SwarmName("ca.crt")) && !File.Exists(secrets.CaPath))
            gaps.Add("tls/ca.crt (deploy, verify and status need it to verify server certificates)");
        return gaps;
    }

    /// <returns>What a certificate and its key have in common, such as "pgbouncer".</returns>
    public static string PairOf(SecretFile secret) => Path.GetFileNameWithoutExtension(secret.Key);

    /// <summary>Creates in the swarm what is missing there.</summary>
    public async Task CreateAsync(IReadOnlyList<SecretFile> missing, CancellationToken cancel)
    {
        EnvFile env = secrets.ReadEnv();
        foreach (SecretFile secret in missing)
            await CreateAsync(secret, Value(secret, env), cancel);
    }

    /// <summary>Creates a password in the swarm without storing it on this machine.</summary>
    public Task CreateRandomAsync(SecretFile secret, CancellationToken cancel) =>
        CreateAsync(secret, Encoding.ASCII.GetBytes(EnvFile.NewPassword()), cancel);

    private async Task CreateAsync(SecretFile secret, byte[] value, CancellationToken cancel)
    {
        SwarmSecretSpec spec = new()
        {
            Name = secret.Name,
            Labels = new Dictionary<string, string> { [StackLabels.Cluster] = topology.Name },
            Data = value,
        };
        try
        {
            await swarm.Api.Secrets.CreateAsync(spec, cancel);
        }
        catch (DockerApiException e) when (e.StatusCode == System.Net.HttpStatusCode.Conflict)
        {
            // Somebody else made it since we looked; a secret that is there is kept.
        }
    }

    private byte[] Value(SecretFile secret, EnvFile env)
    {
        if (secret.Variable.Length == 0)
            return File.ReadAllBytes(LocalFile(secret));
        string password = env[secret.Variable]
            ?? throw DeployException.PreconditionMissing($"{env.Path} has no {secret.Variable}.", "Run 'setup' again.");
        if (secret.Given)
            return password.Any(static c => c is <= ' ' or > '~')
                ? throw DeployException.PreconditionMissing(
                    $"{secret.Variable} in {env.Path} contains whitespace or a non-ASCII character.",
                    "Copy the value again from its source."
                )
                : Encoding.ASCII.GetBytes(password);
        CheckPassword(secret.Variable, password, env.Path);
        return Encoding.ASCII.GetBytes(password);
    }

    /// <exception cref="DeployException">It cannot be a password of the cluster.</exception>
    public static void CheckPassword(string variable, string password, string path)
    {
        // The cluster's own programs log in with theirs.
        if (variable.StartsWith("ROLE_", StringComparison.Ordinal) && password.StartsWith("SCRAM-", StringComparison.Ordinal))
        {
            if (!ScramVerifier.Is(password))
                throw DeployException.PreconditionMissing(
                    $"{variable} in {path} starts with SCRAM- but is not a valid SCRAM verifier.",
                    "Copy the complete value: SCRAM-SHA-256$ITERATIONS:SALT$KEY:KEY. In a shell, enclose it in single quotes."
                );
        }
        else if (password.Any(static c => !char.IsAsciiLetterOrDigit(c)))
            throw DeployException.PreconditionMissing(
                $"{variable} in {path} contains a character that is not a letter or digit.",
                "Use only letters and digits (32 are recommended), or delete the line to generate a password. Passwords are "
                    + "written to configuration files with different quoting rules."
            );
    }

    private string LocalFile(SecretFile secret) => secrets.TlsFile(secret.Key);

    private static string Keys(IEnumerable<SecretFile> secrets) => string.Join(", ", secrets.Select(static s => s.Key));

    private string SwarmName(string key) => topology.Secrets.FirstOrDefault(s => s.Key == key)?.Name ?? "";

    private static string Use(string target) =>
        target switch
        {
            "monitor_password" => "verify and status need it to log in",
            "haproxy_stats_password" => "deploy, verify and status need it to read the cluster state",
            _ => "needed only for manual access",
        };
}
