using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Secrets;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>
/// The passwords of the cluster that this one follows. Its roles come with its data, so this cluster has to take over what changed there.
/// </summary>
internal sealed class FollowedPasswords
{
    private readonly EnvFile _own;
    private readonly EnvFile _theirs;

    private FollowedPasswords(EnvFile own, EnvFile theirs) => (_own, _theirs) = (own, theirs);

    public static async Task<bool> AreAsync(CommandContext context, CancellationToken cancel) =>
        context.Topology.StandbyOf is not null && (await ClusterObserver.SeeAsync(context, cancel)).IsStandby;

    public static bool IsRole(ClusterTopology topology, SecretFile secret) =>
        RolePassword.All(topology).Any(r => r.Target == secret.Target);

    public static FollowedPasswords Read(CommandContext context) =>
        new(context.ReadEnv(), SecretsDirectory.OfOther(null, context.Topology.StandbyOf!.Cluster, context.Artifacts.FullPath).ReadEnv());

    /// <param name="asked">Those that the user named; nothing for all roles that the other cluster has.</param>
    /// <returns>Those with another password there.</returns>
    /// <exception cref="DeployException">What a password is there is not known here, or it is being changed.</exception>
    public IReadOnlyList<SecretFile> Changed(ClusterTopology topology, IReadOnlyList<SecretFile> asked)
    {
        IEnumerable<SecretFile> roles =
            asked.Count > 0 ? asked : topology.Secrets.Where(s => !PasswordChoice.IsApplications(s) || IsKnown(s));
        return [.. roles.Where(r => IsRole(topology, r) && Theirs(r.Variable) != _own[r.Variable])];

        // The other manifest may lack an application's role that this one has for the time after 'promote'. The cluster's own are in both.
        bool IsKnown(SecretFile role) => (_own[EnvFile.NextOf(role.Variable)] ?? _theirs[role.Variable]) is not null;
    }

    // What the user gives comes first: the other cluster may have another operator, on another machine.
    public string Theirs(string variable)
    {
        string next = EnvFile.NextOf(variable);
        if (_own[next] is { } given)
            return given;
        if (_theirs[next] is not null)
            throw DeployException.PreconditionMissing(
                $"The rotation of {variable} is incomplete in the primary cluster: {_theirs.Path} has two values. Nothing was changed.",
                "Run 'secrets rotate' for the primary cluster, then for this cluster."
            );
        return _theirs[variable]
            ?? throw DeployException.PreconditionMissing(
                $"{_theirs.Path} has no {variable}, the password of a role that is replicated from the primary cluster. Nothing was "
                    + "changed.",
                $"Copy that directory from the machine that ran 'secrets rotate', or set {next} to the password."
            );
    }
}
