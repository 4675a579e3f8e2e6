using Docker.DotNet.Models;

namespace HAPostgres.Runtime.Swarm;

/// <summary>A service that mounts a secret that a rotation has replaced.</summary>
/// <param name="Command">Mounts the current secret instead.</param>
internal sealed record OutdatedMount(string Service, string Secret, string Command)
{
    private const uint DefaultMode = 0b100_100_100;

    public string Remedy => $"Deploy its stack again with the output of 'secrets stack', or run: {Command}";

    /// <summary>Ignores the cluster's own services and jobs, which <c>deploy</c> updates.</summary>
    public static async Task<IReadOnlyList<OutdatedMount>> FindAsync(
        SwarmClient swarm,
        string cluster,
        IEnumerable<SecretFile> secrets,
        CancellationToken cancel
    )
    {
        SwarmSecrets all = await SwarmSecrets.ReadAsync(swarm, cancel);
        var replaced = secrets
            .SelectMany(s => all.Earlier(s.Name), (s, old) => (old.ID, Current: all.Find(s.Name)?.Spec?.Name))
            .Where(static r => r.Current is not null)
            .ToList();
        return
        [
            .. from service in replaced.Count == 0 ? [] : await swarm.AllServicesAsync(cancel)
            where service.Spec!.Labels?.Any(l => l.Key is StackLabels.Namespace or StackLabels.SwarmJob && l.Value == cluster) != true
            from mount in service.Spec!.TaskTemplate?.ContainerSpec?.Secrets ?? []
            join secret in replaced on mount.SecretID equals secret.ID
            select new OutdatedMount(
                service.Spec!.Name!,
                mount.SecretName!,
                $"docker service update --secret-rm {mount.SecretName} --secret-add {Source(secret.Current!, mount)} {service.Spec.Name}"
            ),
        ];
    }

    private static string Source(string secret, SecretReference mount)
    {
        string text = $"source={secret},target={mount.File?.Name}";
        if (mount.File is { } file and not { UID: "0", GID: "0", Mode: DefaultMode })
            text += $",uid={file.UID},gid={file.GID},mode=0{Convert.ToString(file.Mode, 8)}";
        return text.All(static c => char.IsAsciiLetterOrDigit(c) || "=,._/-".Contains(c, StringComparison.Ordinal))
            ? text
            : Ssh.SshLogin.Quote(text);
    }
}
