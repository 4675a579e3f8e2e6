using System.Text;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>
/// The new values of a rotation. Until it ends, passwords are in .env as NAME_NEXT, and certificates and keys are in tls/next.
/// NAME_NEXT_SECRET in .env names the Swarm secret. A published value takes precedence, because another machine may have chosen it.
/// </summary>
internal sealed class NewSecrets(CommandContext context)
{
    /// <summary>The file alone, without the environment.</summary>
    private EnvFile Env => EnvFile.Read(context.Secrets.EnvPath, new GivenSecrets(static _ => null));

    private string NextDirectory => context.Secrets.NextTlsDirectory;

    /// <summary>The change that this machine has started and not finished; null if there is none.</summary>
    public SecretChange? Started =>
        context.Topology.Secrets.Where(s => Env[SecretOf(s)] is not null).ToList() is { Count: > 0 } started
            ? new(
                started.ToDictionary(static s => s.Key, s => Env[SecretOf(s)]!),
                started.TrueForAll(s => !IsFile(s) && Env[EnvFile.NextOf(s.Variable)] == Env[PreviousOf(s)])
            )
            : null;

    /// <summary>
    /// Those that the last change from this machine replaced: .env keeps their values as NAME_PREVIOUS until the next one.
    /// </summary>
    public IEnumerable<SecretFile> Replaced => context.Topology.Secrets.Where(s => !IsFile(s) && Env[PreviousOf(s)] is not null);

    /// <summary>Fetches the values that are published, and generates those that this machine does not have.</summary>
    /// <exception cref="DeployException">A supplied password is invalid, or a certificate cannot be signed.</exception>
    public async Task PrepareAsync(SecretChange change, CancellationToken cancel)
    {
        IReadOnlyList<SecretFile> chosen = change.Secrets(context.Topology);
        IReadOnlyList<SecretFile> unpublished = change.Unpublished(context.Topology, await SwarmSecrets.ReadAsync(context.Swarm, cancel));
        List<SecretFile> absent =
        [
            .. unpublished.Where(s => Env[SecretOf(s)] != change.Names[s.Key] || (IsFile(s) && !File.Exists(NextFile(s.Key)))),
        ];
        Dictionary<string, string?> lines = chosen.ToDictionary(SecretOf, s => (string?)change.Names[s.Key]);
        bool standby =
            absent.Exists(s => FollowedPasswords.IsRole(context.Topology, s)) && await FollowedPasswords.AreAsync(context, cancel);
        foreach (SecretFile secret in absent.Where(static s => !IsFile(s)))
        {
            string next = EnvFile.NextOf(secret.Variable);
            // The value belongs to an earlier rotation, which another machine finished.
            if (Env[SecretOf(secret)] is not null)
                Env.Set(new Dictionary<string, string?> { [next] = null, [SecretOf(secret)] = null });
            lines[next] = change.Rollback
                ? Env[PreviousOf(secret)] ?? context.ReadEnv()[next] ?? throw NoPreviousValue(secret.Key)
                : NextPassword(secret, context.ReadEnv(), standby);
        }
        if (absent.Exists(IsFile))
            await IssueAsync([.. unpublished.Where(IsFile)], cancel);
        List<SecretFile> published = [.. chosen.Except(unpublished)];
        IReadOnlyList<byte[]> values = published.Count == 0 ? [] : await new SecretFetch(context).ReadAsync(published, cancel);
        if (published.Exists(IsFile))
            PrivateFile.CreateDirectory(NextDirectory);
        foreach ((SecretFile secret, byte[] value) in published.Zip(values))
        {
            if (IsFile(secret))
                PrivateFile.Write(NextFile(secret.Key), value);
            else
                lines[EnvFile.NextOf(secret.Variable)] = Encoding.ASCII.GetString(value);
        }
        Env.Set(lines);
        context.ReloadSecrets();
    }

    /// <summary>Creates, publishes and saves certificates. The caller restarts the services that mount them.</summary>
    public async Task ReplaceAsync(SecretChange change, CancellationToken cancel)
    {
        await PrepareAsync(change, cancel);
        await PublishAsync(change, cancel);
        Finish(change);
    }

    public DeployException NoPreviousValue(string key) =>
        new(
            ExitCode.PreconditionMissing,
            $"{context.Secrets.EnvPath} has no previous value of {key}. It keeps only the values that the last rotation replaced.",
            "Run the command on the machine that performed the rotation, or set NAME_NEXT to the previous value and run 'secrets rotate'."
        );

    private async Task IssueAsync(SecretFile[] files, CancellationToken cancel)
    {
        Authorities trusted = Authorities.ReadLocal(context);
        IReadOnlyList<ClusterCertificate> deployed = await CertificateProbe.ReadAsync(context, cancel);
        trusted.CheckDeployed(deployed);
        Certificates certificates = new(context.Secrets.TlsDirectory, context.Topology);
        IReadOnlyList<string> hosts = Certificates.HostNames(context.Topology, await context.Swarm.NodesAsync(cancel));
        string[] pairs = [.. files.Select(SecretStore.PairOf).Distinct()];
        if (files.All(static f => f.Key != ClusterCertificate.Authority))
            certificates.Renew(pairs, hosts, NextDirectory);
        else if (files.Length > 1)
            certificates.RenewWithCa(pairs, hosts, NextDirectory);
        else if (trusted.Count == 1)
            certificates.AddAuthority(NextDirectory);
        else if (CaRotation.SignedByOldCa(context.Topology, deployed, trusted) is { Count: > 0 } left)
            throw DeployException.Failed(
                "The old CA remains trusted because containers still use its certificates: "
                    + $"{string.Join(", ", left.Select(static s => s.Key))}.",
                "Run 'certs' to see which services use them. Run 'certs rotate-ca' again to continue."
            );
        else
            certificates.KeepNewest(NextDirectory);
    }

    private string NextPassword(SecretFile secret, EnvFile given, bool standby)
    {
        string next = EnvFile.NextOf(secret.Variable);
        string? supplied = standby ? FollowedPasswords.Read(context).Theirs(secret.Variable) : given[next];
        if (supplied is null && ScramVerifier.Is(given[secret.Variable]))
            throw DeployException.PreconditionMissing(
                $"{secret.Variable} is a SCRAM verifier, so a new password is not generated automatically. Nothing was changed.",
                $"Set {next} to the new verifier or password."
            );
        string value = supplied ?? EnvFile.NewPassword();
        SecretStore.CheckPassword(next, value, Env.Path);
        return value != given[secret.Variable]
            ? value
            : throw DeployException.PreconditionMissing(
                $"{next} is the same as the current password. Nothing was changed.",
                "Set a different password, or unset the variable to generate a password."
            );
    }

    /// <summary>Creates the Swarm secrets. A certificate and its key take effect when both exist.</summary>
    public async Task PublishAsync(SecretChange change, CancellationToken cancel)
    {
        SwarmSecrets there = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        IReadOnlyList<SecretFile> chosen = change.Unpublished(context.Topology, there);
        // Half of a pair may come from another machine, and would not match the other half from this one.
        foreach (Secret half in chosen.SelectMany(s => there.Earlier(s.Name).Where(e => e.Spec!.Name == change.Names[s.Key])))
            await context.Swarm.Api.Secrets.DeleteAsync(half.ID!, cancel);
        foreach (SecretFile secret in chosen)
        {
            SecretFile? other = chosen.FirstOrDefault(s => s != secret && SecretStore.PairOf(s) == SecretStore.PairOf(secret));
            IDictionary<string, string> labels = there.NextLabels(secret.Name, other is null ? null : Env[SecretOf(other)]);
            labels[StackLabels.Cluster] = context.Topology.Name;
            SwarmSecretSpec spec = new()
            {
                Name = Env[SecretOf(secret)]!,
                Labels = labels,
                Data = IsFile(secret)
                    ? File.ReadAllBytes(NextFile(secret.Key))
                    : Encoding.ASCII.GetBytes(Env[EnvFile.NextOf(secret.Variable)]!),
            };
            await context.Swarm.Api.Secrets.CreateAsync(spec, cancel);
            context.Report.Detail("secret", spec.Name);
        }
    }

    /// <summary>Makes the new values the current ones in the secrets directory.</summary>
    public void Finish(SecretChange change)
    {
        IReadOnlyList<SecretFile> chosen = change.Secrets(context.Topology);
        Dictionary<string, string?> lines = chosen.ToDictionary(SecretOf, static _ => (string?)null);
        SecretFile[] passwords = [.. chosen.Where(static s => !IsFile(s))];
        foreach (SecretFile earlier in change.Rollback || passwords is [] ? [] : Replaced.Except(passwords))
            lines[PreviousOf(earlier)] = null;
        foreach (SecretFile secret in passwords)
        {
            string next = EnvFile.NextOf(secret.Variable);
            // When this step is repeated, the previous value has been saved already.
            if (Env[secret.Variable] != Env[next])
                lines[PreviousOf(secret)] = change.Rollback ? null : context.ReadEnv()[secret.Variable];
            (lines[secret.Variable], lines[next]) = (Env[next], null);
        }
        List<string> files = [.. chosen.Where(IsFile).Select(static s => s.Key)];
        // The key of a new CA is not a Swarm secret. It is useless if another machine has published a different CA.
        if (files.Contains(ClusterCertificate.Authority) && new Certificates(NextDirectory, context.Topology).CanSign())
            files.Add("ca.key");
        foreach (string file in files)
            PrivateFile.Write(Path.Combine(context.Secrets.TlsDirectory, file), File.ReadAllBytes(NextFile(file)));
        Env.Set(lines);
        context.ReloadSecrets();
        if (Started is null && Directory.Exists(NextDirectory))
            Directory.Delete(NextDirectory, recursive: true);
        foreach (
            string given in chosen.Select(static s => s.Variable).Where(v => v.Length > 0 && context.Secrets.Given.Password(v) is not null)
        )
            context.Report.Warn(
                "environment",
                $"the environment variable {given} still has the old password; the new password is in {Env.Path}"
            );
    }

    private string NextFile(string name) => Path.Combine(NextDirectory, name);

    private static bool IsFile(SecretFile secret) => secret.Variable.Length == 0;

    private static string PreviousOf(SecretFile secret) => $"{secret.Variable}_PREVIOUS";

    private static string SecretOf(SecretFile secret) =>
        $"{EnvFile.NextOf(IsFile(secret) ? GivenSecrets.TlsVariable(secret.Key) : secret.Variable)}_SECRET";
}
