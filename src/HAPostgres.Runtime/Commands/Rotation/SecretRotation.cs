using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands.Rotation;

/// <summary>
/// Changes secrets everywhere: in PostgreSQL, in the swarm, in what runs, and on this machine. Every step can be taken again: a run that
/// was cut short is simply repeated.
/// </summary>
/// <param name="back">Whether passwords return to what they were before the last change.</param>
internal sealed class SecretRotation(CommandContext command, bool back = false)
{
    /// <summary>Ends what was begun, whichever command began it.</summary>
    /// <param name="authority">Whether also another authority, after which clients have to be told.</param>
    /// <returns>What it was.</returns>
    public async Task<IReadOnlyList<SecretFile>> EndBegunAsync(bool authority, CancellationToken cancel)
    {
        List<SecretFile> unfinished = [.. new NewSecrets(command).Unfinished];
        if (!authority && unfinished.Any(static s => s.Key == ClusterCertificate.Authority))
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"The authority of {command.Topology.Name} is being replaced. Nothing was changed.",
                "Run 'certs rotate-ca' again first: it goes on, and says who needs the new one."
            );
        if (unfinished.Count > 0)
            await ChangeAsync(unfinished, null, cancel);
        return unfinished;
    }

    /// <param name="make">
    /// Makes new certificates and keys in tls/next, where some are chosen; null where the change was begun already.
    /// </param>
    public async Task ChangeAsync(IReadOnlyList<SecretFile> chosen, Action? make, CancellationToken cancel)
    {
        bool goesOn = make is null;
        string list = string.Join(", ", chosen.Select(static s => s.Key));
        if (goesOn)
            command.Report.Line("secrets", $"the change of {list} was begun and not ended: it goes on");
        // A standby cluster's PostgreSQL takes no change of a role, and has it already.
        bool follows = chosen.Any(s => FollowedPasswords.IsRole(command.Topology, s)) && await FollowedPasswords.AreAsync(command, cancel);
        bool restarts = follows || !chosen.All(PasswordChoice.IsApplications);
        // An observer of its own: what it logs in with may have changed.
        using CommandContext context = command.With(command.Topology);
        NewSecrets secrets = new(context);
        // The monitor may have a Swarm secret that PostgreSQL does not take yet, or no more, and then nobody could read the cluster's
        // settings.
        if (follows)
        {
            await BeginAsync();
            await secrets.PublishAsync(chosen, cancel);
            await ServiceRotation.LetCertificatesInAsync(context, cancel);
        }
        else if (goesOn)
            await ServiceRotation.ChangeRolesAsync(context, chosen, cancel);
        (DesiredState Desired, PlanBasis Before)? stack = restarts ? await StackAsync(context, goesOn || follows, follows, cancel) : null;
        if (!follows)
        {
            if (restarts)
                await ServiceRotation.CheckAsync(context, chosen, cancel);
            await BeginAsync();
        }
        using CommandContext both = command.With(command.Topology);
        if (stack is ({ } desired, { } before))
            await new ServiceRotation(both, desired, before, follows ? [] : chosen, follows).RunAsync(
                () => secrets.PublishAsync(chosen, cancel),
                cancel
            );
        else
        {
            await secrets.PublishAsync(chosen, cancel);
            await PasswordChange.RunAsync(both, new PasswordChange { Roles = PasswordChange.RolesOf(context.Topology, chosen) }, cancel);
        }
        foreach ((string name, string user) in await EarlierSecrets.RemoveAsync(context, cancel))
            context.Report.Line("secret", $"{name} stays, since {user} mounts it; what it holds is replaced");
        secrets.Finish(chosen);
        await TellAsync(context, chosen, cancel);

        async Task BeginAsync()
        {
            context.Report.Confirm(
                $"Change {list}?{(restarts ? " What uses them restarts, one after the other, the leader after a switchover." : "")}",
                context.Options.Yes
            );
            make?.Invoke();
            secrets = new NewSecrets(context);
            await secrets.BeginAsync(chosen, back, cancel);
        }
    }

    /// <returns>What is deployed, as the manifest has it.</returns>
    /// <exception cref="DeployException">The manifest has other changes, or the cluster is not healthy.</exception>
    private static async Task<(DesiredState, PlanBasis)> StackAsync(
        CommandContext context,
        bool goesOn,
        bool follows,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        PlanBasis before = await context.Report.StepAsync("plan", () => new PlanBasisReader(context).ReadAsync(cancel));
        DesiredState desired = DesiredState.Of(topology, context.Swarm.SwarmId).WithHostNames(topology, before.State.Nodes);
        ClusterState cluster = before.State;
        if (cluster.UnseenForOrder is { Count: > 0 } unseen)
            throw new DeployException(
                ExitCode.Failed,
                $"Not all of the running cluster could be read: {string.Join("; ", unseen)}. Nothing was changed.",
                "'status' and 'doctor' show more."
            );
        if (!goesOn && cluster.Dynamic.IsSeen(out JsonObject? dynamic, out _) && CertificateLogins.AreOpen(dynamic, topology))
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"The passwords of {topology.Name} are being changed from another machine, whose {context.Secrets.EnvPath} has the new "
                    + "ones. Nothing was changed.",
                "Run 'secrets rotate' there again: it goes on. Or copy the secrets directory from there first."
            );
        // Configs that no service mounts change nothing.
        List<Change> others =
        [
            .. Planner
                .Make(topology, desired, before)
                .Changes.Where(c => c.Subject != Subject.Config && !(goesOn && ServiceRotation.Makes(c))),
        ];
        if (others.Count > 0)
            throw new DeployException(
                ExitCode.Failed,
                "The cluster is not as the manifest has it "
                    + $"({others[0].Name}{(others.Count > 1 ? $" and {others.Count - 1} more changes" : "")}), and only secrets shall "
                    + "change now. Nothing was changed.",
                goesOn
                    ? "Build the manifest that is deployed, and run this again; then 'deploy' the other one."
                    : "'deploy' first; 'plan' shows what it does."
            );
        // A standby cluster may be unhealthy for the very reason that it has the earlier passwords.
        if (!follows)
            await ClusterHealth.WaitAsync(context, cancel);
        return (desired, before);
    }

    private static async Task TellAsync(CommandContext context, IReadOnlyList<SecretFile> chosen, CancellationToken cancel)
    {
        SwarmSecrets there = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        foreach (SecretFile secret in chosen)
            context.Report.Good(
                secret.Key,
                PasswordChoice.IsApplications(secret)
                    ? $"changed; its application takes the Swarm secret {there.Find(secret.Name)?.Spec?.Name}, or {secret.Variable} of "
                        + $"{context.Secrets.EnvPath}"
                    : "changed"
            );
    }
}
