using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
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
                $"A CA rotation of {command.Topology.Name} is incomplete. Nothing was changed.",
                "Run 'certs rotate-ca' first. It resumes the rotation and lists the clients that need the new CA certificate."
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
            command.Report.Line("secrets", $"resuming the interrupted rotation of {list}");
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
            context.Report.Step("Changing passwords in PostgreSQL");
            await PasswordChange.RunAsync(both, new PasswordChange { Roles = PasswordChange.RolesOf(context.Topology, chosen) }, cancel);
        }
        foreach ((string name, string user) in await EarlierSecrets.RemoveAsync(context, cancel))
            context.Report.Line("secret", $"{name} is outdated, but is kept because {user} still mounts it");
        secrets.Finish(chosen);
        await TellAsync(context, chosen, cancel);

        async Task BeginAsync()
        {
            context.Report.Confirm(
                $"Rotate {list}?{(restarts ? " Affected services restart one at a time, the leader after a switchover." : "")}",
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
        PlanBasis before = await context.Report.StepAsync(
            "plan",
            "Comparing the cluster with the desired state",
            () => new PlanBasisReader(context).ReadAsync(cancel)
        );
        DesiredState desired = DesiredState.Of(topology, context.Swarm.SwarmId).WithHostNames(topology, before.State.Nodes);
        ClusterState cluster = before.State;
        if (cluster.UnseenForOrder is { Count: > 0 } unseen)
            throw new DeployException(
                ExitCode.Failed,
                $"Part of the cluster state could not be read: {string.Join("; ", unseen)}. Nothing was changed.",
                "Run 'status' and 'doctor' to find the cause."
            );
        if (!goesOn && cluster.Dynamic.IsSeen(out JsonObject? dynamic, out _) && CertificateLogins.AreOpen(dynamic, topology))
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"A password rotation of {topology.Name} was started on another machine and is incomplete. The new passwords are in "
                    + $"that machine's {context.Secrets.EnvPath}. Nothing was changed.",
                "Run 'secrets rotate' on that machine to finish it, or copy the secrets directory from there first."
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
                $"Secrets cannot be rotated while the cluster differs from the manifest ({others[0].Name}"
                    + $"{(others.Count > 1 ? $" and {Plural.Of(others.Count - 1, "more change")}" : "")}). Nothing was changed.",
                goesOn
                    ? "Build the currently deployed manifest and rerun this command. Then build and 'deploy' the new manifest."
                    : "Run 'deploy' first. 'plan' shows the pending changes."
            );
        // A standby cluster may be unhealthy for the very reason that it has the earlier passwords.
        if (!follows)
            await ClusterHealth.WaitAsync(context, cancel);
        return (desired, before);
    }

    private static async Task TellAsync(CommandContext context, IReadOnlyList<SecretFile> chosen, CancellationToken cancel)
    {
        SwarmSecrets there = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        foreach (SecretFile secret in chosen.Where(PasswordChoice.IsApplications))
            context.Report.Line(
                secret.Key,
                $"update the application to use the Swarm secret {there.Find(secret.Name)?.Spec?.Name}, or {secret.Variable} from "
                    + $"{context.Secrets.EnvPath}"
            );
        context.Report.Good("rotated", string.Join(", ", chosen.Select(static s => s.Key)));
    }
}
