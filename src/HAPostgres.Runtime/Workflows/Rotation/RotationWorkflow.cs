using System.Text.Json;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>
/// Changes secrets in PostgreSQL, the swarm, the services and the secrets directory. The state is the list of remaining rounds. An
/// interrupted round comes first, whichever command or machine started it.
/// </summary>
internal abstract class RotationWorkflow(CommandContext context) : IWorkflow<RotationRound[]>
{
    /// <summary>Whether the current round has begun, in this run or an earlier one.</summary>
    private bool _begun;

    public OperationKind Kind => OperationKind.Rotation;

    /// <summary>Whether passwords return to their previous values.</summary>
    public bool Rollback { get; init; }

    /// <summary>The keys of the secrets that this run changes.</summary>
    public IReadOnlyList<string> Changed { get; private set; } = [];

    protected CommandContext Context => context;

    protected ClusterTopology Topology => context.Topology;

    public async Task<RotationRound[]> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        // Earlier releases recorded a rotation only in the secrets directory.
        SecretChange? resumed = unfinished?.Data.Deserialize<SecretChange>() ?? new NewSecrets(context).Started;
        _begun = resumed is not null;
        if (resumed is not null)
        {
            RotationChecks.CheckResumable(Topology, resumed, rotatesCa: this is CaRotation);
            context.Report.Line("secrets", $"resuming the interrupted rotation of {string.Join(", ", resumed.Names.Keys)}");
        }
        SwarmSecrets swarm = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        IReadOnlyList<SecretFile> pending = resumed?.Unpublished(Topology, swarm) ?? [];
        List<SecretChange> changes = resumed is null ? [] : [resumed];
        foreach (IEnumerable<SecretFile> chosen in (await ChooseAsync(resumed, cancel)).Where(static c => c.Any()))
            changes.Add(new(chosen.ToDictionary(static s => s.Key, s => swarm.NextName(s.Name, pending.Contains(s) ? 1 : 0)), Rollback));
        Changed = [.. changes.SelectMany(static c => c.Names.Keys).Distinct()];
        bool standby = changes.Exists(HasRoles) && await FollowedPasswords.AreAsync(context, cancel);
        RotationRound[] rounds = [.. changes.Select(c => new RotationRound(context, c, standby && HasRoles(c)).WithoutRestarts())];
        if (!rounds.Any(static r => r.Restarts))
            return rounds;

        ClusterState before = await context.Report.StepAsync("plan", "Comparing the cluster with the desired state", () =>
            new StateReader(context).ForPlanAsync(cancel)
        );
        DesiredState desired = DesiredState
            .Of(Topology, context.Swarm.SwarmId)
            .WithHostNames(Topology, before.Nodes)
            .WithDeployedUrls(Topology, before);
        bool repairs = standby || (_begun && rounds[0].Restarts);
        RotationChecks.CheckCluster(context, desired, before, repairs);
        if (!repairs)
            await GateWait.ForMembersAsync(context, Gate.Members, cancel);
        RolloutState state = RolloutState.Of(Topology, desired, before with { KeepsObjects = true });
        IReadOnlyList<ServiceSpec> services = before.Specs;
        foreach ((int index, RotationRound round) in rounds.Index().Where(static r => r.Item.Restarts))
        {
            IReadOnlyList<SecretFile> replaced = round.Change == resumed ? pending : round.Secrets;
            state = state.With(Topology, desired, DueServices.WithReplaced(services, replaced), new HashSet<string>());
            (rounds[index], state) = round.WithRestarts(desired, state, published: replaced.Count == 0);
            services = desired.Services;
        }
        return rounds;

        bool HasRoles(SecretChange change) => PasswordChange.RolesOf(Topology, change.Secrets(Topology)).Count > 0;
    }

    public IEnumerable<Step> Plan(RotationRound[] state) =>
        state.SelectMany((round, index) => round.Steps().Select(s => s with { Key = $"{state.Length - index} {s.Key}" }));

    public virtual IEnumerable<Confirmation> Confirmations(RotationRound[] state)
    {
        string restarts = state.Any(static r => r.Restarts)
            ? " Affected services restart one at a time, the leader after a switchover."
            : "";
        return [new($"Rotate {string.Join(", ", Changed)}?{restarts}")];
    }

    public Checkpoint Checkpoint(RotationRound[] state)
    {
        (SecretChange change, IReadOnlyList<SecretFile> secrets) = (state[0].Change, state[0].Secrets);
        (string name, string command) =
            secrets[0].Kind == SecretKind.Password
                ? ("password rotation", $"secrets rotate{(change.Rollback ? " --rollback" : "")}{Names(PasswordChoice.Of(Topology, []))}")
            : this is CaRotation ? ("CA rotation", "certs rotate-ca")
            : ("certificate renewal", $"certs renew{Names(CertificateChoice.Own(Topology))}");
        return Workflows.Checkpoint.Of($"a {name} of {Topology.Name}", command, data: change);

        string Names(IEnumerable<SecretFile> defaults) =>
            secrets.SequenceEqual(defaults)
                ? ""
                : string.Concat(
                    secrets.Where(static s => s.Kind is SecretKind.Password or SecretKind.Certificate).Select(static s => $" {s.Key}")
                );
    }

    public async Task<RotationRound[]> RefreshAsync(RotationRound[] state, Step? finished, CancellationToken cancel)
    {
        if (state is not [var round, .. var later] || (finished is null && round.Before.Count > 0))
            return state;
        if (finished?.Kind == "finish")
        {
            if (later is [])
                await ReportAsync(cancel);
            _begun = later is [];
            return later;
        }
        _begun = true;
        RolloutState rollout = round switch
        {
            // The members' settings can be read only while the roles have the published passwords.
            { Update: { } update, Before.Count: 1 } => await update.StartAsync(
                await new StateReader(context).ForPlanAsync(cancel) with
                {
                    KeepsObjects = true,
                },
                cancel
            ),
            { Update: { } update, Before.Count: 0 } => await update.RefreshAsync(cancel),
            _ => round.Rollout,
        };
        return [round with { Before = [.. round.Before.Skip(1)], Rollout = rollout }, .. later];
    }

    public Task<bool> UndoAsync(RotationRound[] state) => Task.FromResult(!_begun);

    /// <summary>Returns the sets of secrets to change after the interrupted round, in order.</summary>
    protected abstract Task<IEnumerable<SecretFile>[]> ChooseAsync(SecretChange? resumed, CancellationToken cancel);

    /// <summary>Tells the operator what remains to be done after the last round.</summary>
    protected virtual Task ReportAsync(CancellationToken cancel) => Task.CompletedTask;
}
