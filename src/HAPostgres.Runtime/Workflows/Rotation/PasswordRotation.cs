using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>Changes passwords to new values, to their previous values or, in a standby cluster, to those of the primary cluster.</summary>
/// <param name="names">Keys of secrets, or roles; empty for the default set.</param>
internal sealed class PasswordRotation(CommandContext context, IReadOnlyCollection<string> names) : RotationWorkflow(context)
{
    private IReadOnlyList<string> _followers = [];

    protected override async Task<IEnumerable<SecretFile>[]> ChooseAsync(SecretChange? resumed, CancellationToken cancel)
    {
        IReadOnlyList<SecretFile> asked = PasswordChoice.Of(Topology, names);
        IReadOnlyList<SecretFile> named = names.Count > 0 ? asked : [];
        IReadOnlyList<SecretFile> started = resumed?.Secrets(Topology) ?? [];
        if (await FollowedPasswords.AreAsync(Context, cancel))
            return !Rollback
                ? [FollowedPasswords.Read(Context).Changed(Topology, named).Except(started)]
                : throw DeployException.PreconditionMissing(
                    $"{Topology.Name} is a standby cluster and uses the passwords of {Topology.StandbyOf!.Cluster}. Nothing was changed.",
                    "Run 'secrets rotate --rollback' for the primary cluster, then 'secrets rotate' for this cluster."
                );
        SecretFile[] chosen = Rollback ? ToRestore(named, started, resumed is { Rollback: false }) : [.. asked.Except(started)];
        if (chosen.Any(s => FollowedPasswords.IsRole(Topology, s)))
            _followers = await Followers.NamesAsync(Context, cancel);
        return [chosen];
    }

    protected override async Task ReportAsync(CancellationToken cancel)
    {
        if (_followers.Count > 0)
            Context.Report.Warn(
                "secrets",
                $"another cluster ({string.Join(", ", _followers)}) is replicating with the old passwords; run 'secrets rotate' for "
                    + "that cluster before its next restart"
            );
        IEnumerable<SecretFile> changed = Topology.Secrets.Where(s => Changed.Contains(s.Key));
        foreach (OutdatedMount mount in await OutdatedMount.FindAsync(Context.Swarm, Topology.Name, changed, cancel))
            Context.Report.Warn(mount.Service, $"still mounts the old password. {mount.Remedy}");
    }

    /// <param name="forward">Whether <paramref name="started"/> is a rotation, which is finished first and then rolled back.</param>
    private SecretFile[] ToRestore(IReadOnlyList<SecretFile> named, IReadOnlyList<SecretFile> started, bool forward)
    {
        NewSecrets local = new(Context);
        IEnumerable<SecretFile> replaced =
            forward && started.All(static s => s.Variable.Length > 0) ? started : local.Replaced.Except(started);
        SecretFile[] chosen = [.. replaced.Where(s => named.Count == 0 || named.Contains(s))];
        SecretFile? unknown = named.Except([.. started, .. chosen]).FirstOrDefault();
        return unknown is null && chosen.Length + started.Count > 0 ? chosen : throw local.NoPreviousValue(unknown?.Key ?? "any password");
    }
}
