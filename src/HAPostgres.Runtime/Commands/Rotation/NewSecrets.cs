using System.Text;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Setup;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands.Rotation;

/// <summary>
/// The values that secrets change to. Until the end this machine has them beside the present ones: passwords in .env as NAME_NEXT,
/// certificates and keys as files in tls/next. NAME_NEXT_SECRET in .env is the Swarm secret that holds one, by which a second run knows it.
/// </summary>
internal sealed class NewSecrets(CommandContext context)
{
    /// <summary>What is in the file, whatever the environment gives.</summary>
    private readonly EnvFile _env = EnvFile.Read(context.Secrets.EnvPath, new GivenSecrets(static _ => null));

    /// <summary>Those of the cluster whose change was begun on this machine and has not ended.</summary>
    public IEnumerable<SecretFile> Unfinished => context.Topology.Secrets.Where(s => _env[SecretOf(s)] is not null);

    /// <summary>
    /// Those that the last change from this machine replaced: .env keeps their values as NAME_PREVIOUS until the next one.
    /// </summary>
    public IEnumerable<SecretFile> Replaced => context.Topology.Secrets.Where(s => !IsFile(s) && _env[PreviousOf(s)] is not null);

    /// <summary>Takes the passwords that the user gives, and makes the others. Files are there already.</summary>
    /// <param name="back">Whether they are of <see cref="Replaced"/>, and change to what they were.</param>
    /// <exception cref="DeployException">A given value is the present one, or cannot be one.</exception>
    public async Task BeginAsync(IReadOnlyList<SecretFile> chosen, bool back, CancellationToken cancel)
    {
        SwarmSecrets there = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        EnvFile given = context.ReadEnv();
        Dictionary<string, string?> lines = [];
        foreach (SecretFile secret in chosen.Where(s => _env[SecretOf(s)] is null))
        {
            if (!IsFile(secret))
                lines[EnvFile.NextOf(secret.Variable)] = back ? _env[PreviousOf(secret)] : NextPassword(secret, given);
            lines[SecretOf(secret)] = there.NextName(secret.Name);
        }
        if (lines.Count > 0)
            _env.Set(lines);
    }

    private string NextPassword(SecretFile secret, EnvFile given)
    {
        string next = EnvFile.NextOf(secret.Variable);
        if (given[next] is null && ScramVerifier.Is(given[secret.Variable]))
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{secret.Variable} is a SCRAM verifier, so a new password is not generated automatically. Nothing was changed.",
                $"Set {next} to the new verifier or password."
            );
        string value = given[next] ?? EnvFile.NewPassword();
        SecretStore.CheckPassword(next, value, _env.Path);
        return value != given[secret.Variable]
            ? value
            : throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{next} is the same as the current password. Nothing was changed.",
                "Set a different password, or unset the variable to generate a password."
            );
    }

    /// <summary>Makes their Swarm secrets, which count from now on; a certificate and its key from the same moment.</summary>
    public async Task PublishAsync(IReadOnlyList<SecretFile> chosen, CancellationToken cancel)
    {
        context.Report.Step("Creating new Swarm secrets");
        SwarmSecrets there = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        foreach (SecretFile secret in chosen.Where(s => !there.Has(_env[SecretOf(s)]!)))
        {
            SecretFile? other = chosen.FirstOrDefault(s => s != secret && SecretStore.PairOf(s) == SecretStore.PairOf(secret));
            IDictionary<string, string> labels = there.NextLabels(secret.Name, other is null ? null : _env[SecretOf(other)]);
            labels[SecretStore.ClusterLabel] = context.Topology.Name;
            SwarmSecretSpec spec = new()
            {
                Name = _env[SecretOf(secret)]!,
                Labels = labels,
                Data = IsFile(secret)
                    ? File.ReadAllBytes(Path.Combine(context.Secrets.NextTlsDirectory, secret.Key))
                    : Encoding.ASCII.GetBytes(_env[EnvFile.NextOf(secret.Variable)]!),
            };
            await context.Swarm.Api.Secrets.CreateAsync(spec, cancel);
            context.Report.Detail("secret", spec.Name);
        }
    }

    /// <summary>Nothing takes the earlier values any more.</summary>
    public void Finish(IReadOnlyList<SecretFile> chosen)
    {
        Dictionary<string, string?> lines = chosen.ToDictionary(SecretOf, static _ => (string?)null);
        SecretFile[] passwords = [.. chosen.Where(static s => !IsFile(s))];
        bool back = passwords.All(s => _env[EnvFile.NextOf(s.Variable)] == _env[PreviousOf(s)]);
        foreach (SecretFile earlier in back ? [] : Replaced)
            lines[PreviousOf(earlier)] = null;
        EnvFile present = context.ReadEnv();
        foreach (SecretFile secret in passwords)
        {
            lines[PreviousOf(secret)] = back ? null : present[secret.Variable];
            string next = EnvFile.NextOf(secret.Variable);
            (lines[secret.Variable], lines[next]) = (_env[next], null);
        }
        // The key of a new authority is no secret of the swarm, and comes along.
        string files = context.Secrets.NextTlsDirectory;
        if (chosen.Any(IsFile))
        {
            foreach (string file in Directory.EnumerateFiles(files))
                PrivateFile.Write(Path.Combine(context.Secrets.TlsDirectory, Path.GetFileName(file)), File.ReadAllBytes(file));
        }
        _env.Set(lines);
        if (Directory.Exists(files))
            Directory.Delete(files, recursive: true);
        foreach (
            string given in chosen.Select(static s => s.Variable).Where(v => v.Length > 0 && context.Secrets.Given.Password(v) is not null)
        )
            context.Report.Warn(
                "environment",
                $"the environment variable {given} still has the old password; the new password is in {_env.Path}"
            );
    }

    private static bool IsFile(SecretFile secret) => secret.Variable.Length == 0;

    private static string PreviousOf(SecretFile secret) => $"{secret.Variable}_PREVIOUS";

    private static string SecretOf(SecretFile secret) =>
        $"{EnvFile.NextOf(IsFile(secret) ? GivenSecrets.TlsVariable(secret.Key) : secret.Variable)}_SECRET";
}
