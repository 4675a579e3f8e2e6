using System.Security.Cryptography;
using System.Text;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>
/// Writes what Swarm secrets hold into the secrets directory, for an operator who lacks it. Whoever may use a manager's engine can have a
/// service mount any of them, and so does this.
/// </summary>
internal sealed class SecretFetch(CommandContext context)
{
    /// <summary>What commands log in with, and verify the servers by.</summary>
    public static IReadOnlyCollection<string> Defaults { get; } =
    ["monitor_password", "haproxy_stats_password", ClusterCertificate.Authority];

    /// <param name="names">As the manifest's <c>secrets.names</c> has them, or roles of the manifest.</param>
    /// <returns>Those that this machine lacked, or had another value of.</returns>
    public async Task<IReadOnlyList<SecretFile>> RunAsync(IReadOnlyCollection<string> names, CancellationToken cancel)
    {
        if (new NewSecrets(context).Started?.Names.First() is { } begun)
            throw DeployException.PreconditionMissing(
                $"A rotation of {begun.Key} that was started on this machine is incomplete. Nothing was changed.",
                "Rerun the command that started the rotation to finish it."
            );
        List<SecretFile> chosen = [.. (names.Count > 0 ? names : Defaults).Select(Find).Distinct()];
        context.Report.Step("Fetching secrets from the swarm");
        IReadOnlyList<byte[]> values = await ReadAsync(chosen, cancel);
        context.Secrets.Open(new SecretsOwner(context.Topology.Name, context.Swarm.SwarmId));
        return [.. chosen.Where((s, i) => s.Variable.Length > 0 ? WritePassword(s, values[i]) : WriteFile(s, values[i]))];
    }

    private SecretFile Find(string name)
    {
        ClusterTopology topology = context.Topology;
        string? target = topology.Postgres.Roles.FirstOrDefault(r => r.Name == name)?.PasswordTarget;
        List<SecretFile> all = [.. topology.Secrets.Where(static s => s.Kind != SecretKind.Configuration)];
        return all.Find(s => s.Key == name || s.Target == target)
            ?? throw DeployException.BadUsage(
                $"The cluster has no Swarm secret '{name}'.",
                name == "ca.key"
                    ? "ca.key is stored only on the machine that ran 'setup'. If it is lost, run 'certs rotate-ca' to create a new CA."
                    : $"Secrets: {string.Join(", ", all.Select(static s => s.Key))}."
            );
    }

    public async Task<IReadOnlyList<byte[]>> ReadAsync(List<SecretFile> chosen, CancellationToken cancel)
    {
        SwarmSecrets there = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        if (chosen.Find(s => there.Find(s.Name) is null) is { } missing)
            throw DeployException.PreconditionMissing(
                $"The swarm has no secret {missing.Name}.",
                "For a new cluster, run 'setup'. For an existing cluster, check that --host or DOCKER_HOST points to its swarm."
            );
        using RSA key = RSA.Create(3072);
        var result = await new AgentClient(context).RunAsync(
            new Request([.. chosen.Select(static (_, i) => $"{i}")], key.ExportSubjectPublicKeyInfoPem()),
            new SwarmJob
            {
                Image = await RunningImage.OfAsync(context, ServiceKind.Patroni, cancel) ?? context.Topology.Patroni.Image,
                Secrets =
                [
                    .. chosen.Select(s => there.Find(s.Name)!).Select(static (s, i) => InternalJob.Reference($"{i}", s.ID!, s.Spec!.Name!)),
                ],
            },
            cancel
        );
        var secrets = result.Need(
            "The secrets could not be read",
            "Nothing was changed. Rerun the command. A custom image must include openssl."
        );
        return [.. secrets.Select(parts => parts.SelectMany(Open).ToArray())];

        byte[] Open(byte[] part) => key.Decrypt(part, RSAEncryptionPadding.OaepSHA256);
    }

    private bool WritePassword(SecretFile secret, byte[] content)
    {
        string value = Encoding.UTF8.GetString(content).TrimEnd('\r', '\n');
        if (value.Any(char.IsControl))
            throw DeployException.Failed(
                $"The Swarm secret {secret.Name} has multiple lines, which .env does not support.",
                $"Obtain the original file and set {secret.Variable}_FILE to its path."
            );
        EnvFile env = EnvFile.Read(context.Secrets.EnvPath, new GivenSecrets(static _ => null));
        (string? earlier, string kept) = (env[secret.Variable], $"{secret.Variable}_REPLACED");
        if (earlier != value)
            env.Set(new Dictionary<string, string?> { [kept] = earlier ?? env[kept], [secret.Variable] = value });
        return Tell(secret, $"{secret.Variable} in {env.Path}", earlier == value, earlier is null ? null : kept);
    }

    private bool WriteFile(SecretFile secret, byte[] content)
    {
        string path = Path.Combine(context.Secrets.TlsDirectory, secret.Key),
            kept = $"{path}.replaced";
        byte[]? earlier = File.Exists(path) ? File.ReadAllBytes(path) : null;
        bool same = earlier?.SequenceEqual(content) is true;
        if (!same)
        {
            PrivateFile.CreateDirectory(context.Secrets.TlsDirectory);
            if (earlier is not null)
                PrivateFile.Write(kept, earlier);
            PrivateFile.Write(path, content);
        }
        return Tell(secret, path, same, earlier is null ? null : kept);
    }

    private bool Tell(SecretFile secret, string place, bool same, string? kept)
    {
        context.Report.Good(
            secret.Key,
            same ? $"{place} is up to date" : $"written to {place}{(kept is null ? "" : $"; the previous value is kept as {kept}")}"
        );
        return !same;
    }

    [AgentJob("fetch", "credentials.fetch", Reads = true)]
    internal sealed record Request(string[] Files, string Key) : IAgentRequest<List<byte[]>[]>;
}
