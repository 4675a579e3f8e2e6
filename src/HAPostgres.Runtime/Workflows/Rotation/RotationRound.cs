using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Deploy;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>
/// The steps that change one set of secrets. Services receive a secret when they restart, but a role has only one password. Until all
/// services have the new one, members therefore log in by certificate, and poolers log in as a second role.
/// </summary>
/// <param name="Standby">Whether the roles are replicated from a primary cluster, so that they have the new passwords already.</param>
internal sealed record RotationRound(CommandContext Context, SecretChange Change, bool Standby)
{
    public const string Lookup = "pgbouncer_password";
    public const string LookupVariable = "HAPG_LOOKUP_ROLE";
    private const string SecondRole = CertificateLogins.SecondLookupRole;

    /// <summary>The remaining steps before the rolling update.</summary>
    public IReadOnlyList<Step> Before { get; init; } = [];

    /// <summary>Null if no service restarts.</summary>
    public RollingUpdate? Update { get; private init; }

    public RolloutState Rollout { get; init; } = new();

    /// <summary>The dynamic configuration to restore at the end; null if it does not change.</summary>
    private JsonObject? Dynamic { get; init; }

    public IReadOnlyList<SecretFile> Secrets => Change.Secrets(Topology);

    public bool Restarts => Standby || !Secrets.All(PasswordChoice.IsApplications);

    public bool ChangesLookup => Roles.Any(static r => r.Target == Lookup);

    private ClusterTopology Topology => Context.Topology;

    private IReadOnlyList<RolePassword> Roles => Standby ? [] : PasswordChange.RolesOf(Topology, Secrets);

    public IEnumerable<Step> Steps()
    {
        foreach (Step step in Before.Concat(Update?.Plan(Rollout) ?? []))
            yield return step;
        if (Dynamic is not null)
            yield return new("configure", "logins", "require passwords again", Effect.Reload, c =>
                new MemberSettings(Context).ApplyAsync(Dynamic, c)
            );
        yield return new("finish", "secrets", "save the new secrets and remove the old ones", Effect.Nothing, FinishAsync);
    }

    /// <summary>Plans the change of application passwords.</summary>
    public RotationRound WithoutRestarts() =>
        this with
        {
            Before = [Prepare(), Publish(null), ChangeRoles("roles", new() { Roles = Roles })],
        };

    /// <param name="state">The state after the secrets are published.</param>
    /// <param name="published">Whether an interrupted run has published them all.</param>
    /// <returns>The planned round, and the state that it leads to.</returns>
    public (RotationRound, RolloutState) WithRestarts(DesiredState desired, RolloutState state, bool published)
    {
        bool open = state.Dynamic is null || CertificateLogins.AreOpen(state.Dynamic, Topology);
        bool logins = (Standby || Roles.Count > 0) && (open || !published || state.Due.Count > 0);
        DesiredState interim = logins ? desired with { Dynamic = CertificateLogins.Open(desired.Dynamic, Topology) } : desired;
        RollingUpdate update = new(Context, interim, new(), Explain);
        Step[] allow = logins
            ? [new("configure", "certificate logins", "let members log in by certificate", Effect.Reload, OpenAsync)]
            : [];
        // Applying a setting needs the monitor's password, and a standby cluster accepts only the new one.
        List<Step> steps = Standby ? [Prepare(), Publish(update), .. allow] : [Prepare(), .. allow, Publish(update)];
        RolePassword[] roles = [.. Roles.Select(static r => r.Target == Lookup ? new RolePassword(SecondRole, Lookup) : r)];
        if (logins && roles.Length > 0)
            steps.Add(
                ChangeRoles(
                    "roles",
                    new()
                    {
                        Waits = true,
                        Roles = roles,
                        Second = ChangesLookup ? SecondRole : "",
                    }
                )
            );
        // The exporter cannot read PostgreSQL until it has the new password.
        foreach ((string name, DueService due) in RolloutSteps.DueOf(Topology, state, ServiceKind.Metrics))
            Restart(name, due.Wanted);
        foreach ((string name, DueService due) in ChangesLookup ? RolloutSteps.DueOf(Topology, state, ServiceKind.Pooler) : [])
        {
            steps.Add(
                new("update", name, $"restart {name} with a temporary role", Effect.Restart, c =>
                    update.UpdateAsync(AsSecondRole(due.Wanted), c)
                )
                {
                    Key = SecondRole,
                    SpanName = "poolers",
                }
            );
            steps.Add(ChangeRoles("lookup role", new() { Roles = [new(Topology.PgBouncer.AuthUser, Lookup)] }));
            Restart(name, due.Wanted);
        }
        if (logins && !open)
            state = state with { Dynamic = CertificateLogins.Open(state.Dynamic!, Topology) };
        RolloutState after = RolloutSteps.Of(Topology, interim, state).Aggregate(state, (s, step) => s.After(Topology, step));
        return (
            this with
            {
                Before = steps,
                Update = update,
                Rollout = state,
                Dynamic = logins ? desired.Dynamic : null,
            },
            after with
            {
                Dynamic = desired.Dynamic,
            }
        );

        void Restart(string name, ServiceSpec wanted)
        {
            steps.Add(new("update", name, $"restart {name}", Effect.Restart, c => update.UpdateAsync(wanted, c)));
            state = state.After(Topology, new(RolloutStepKind.Update, name, "", Effect.Restart));
        }

        DeployException Explain(ServiceFailure failure) =>
            new(
                failure.ToDeployException("").ExitCode,
                failure.Message,
                $"Check 'status' and 'logs'. {(logins ? "Members authenticate with certificates until the rotation finishes. " : "")}"
                    + "Rerun the command to resume."
            );
    }

    private Step Prepare() =>
        new("prepare", "secrets", "prepare the new secrets", Effect.Nothing, c => new NewSecrets(Context).PrepareAsync(Change, c))
        {
            Reason = string.Join(", ", Change.Names.Keys),
        };

    private Step Publish(RollingUpdate? update)
    {
        return new("publish", "secrets", "create the Swarm secrets", Effect.Nothing, RunAsync);

        async Task RunAsync(CancellationToken cancel)
        {
            await new NewSecrets(Context).PublishAsync(Change, cancel);
            if (update is not null)
                await update.PrepareAsync(cancel);
        }
    }

    private Step ChangeRoles(string subject, PasswordChange change) =>
        new("passwords", subject, "change passwords in PostgreSQL", Effect.Nothing, c => PasswordChange.RunAsync(Context, change, c))
        {
            Reason = string.Join(", ", change.Roles.Select(static r => r.Role)),
            SpanName = subject,
        };

    private async Task OpenAsync(CancellationToken cancel)
    {
        JsonObject current = await DynamicConfiguration.ReadAsync(Context, cancel);
        if (!CertificateLogins.AreOpen(current, Topology))
            await new MemberSettings(Context).ApplyAsync(CertificateLogins.Open(current, Topology), cancel);
    }

    private async Task FinishAsync(CancellationToken cancel)
    {
        if (Update is not null)
            await Update.RemoveUnusedAsync(cancel);
        if (Secrets.Any(static s => s.Kind == SecretKind.Certificate))
            await Cleanup.TryAsync(Context.Report, "the new certificates were not recorded", () =>
                CertificateProbe.ReadAsync(Context, cancel, record: true)
            );
        if (ChangesLookup)
            await PasswordChange.RunAsync(Context, new() { Dropped = SecondRole }, cancel);
        foreach ((string name, string user) in await EarlierSecrets.RemoveAsync(Context, cancel))
            Context.Report.Line("secret", $"{name} is outdated, but is kept because {user} still mounts it");
        SwarmSecrets swarm = await SwarmSecrets.ReadAsync(Context.Swarm, cancel);
        new NewSecrets(Context).Finish(Change);
        foreach (SecretFile secret in Secrets.Where(PasswordChoice.IsApplications))
            Context.Report.Line(
                secret.Key,
                $"update the application to use the Swarm secret {swarm.Find(secret.Name)?.Spec?.Name}, or {secret.Variable} from "
                    + Context.Secrets.EnvPath
            );
    }

    private static ServiceSpec AsSecondRole(ServiceSpec pooler)
    {
        ServiceSpec copy = JsonSerializer.Deserialize<ServiceSpec>(JsonSerializer.Serialize(pooler))!;
        ContainerSpec container = copy.TaskTemplate!.ContainerSpec!;
        container.Env = [.. container.Env ?? [], $"{LookupVariable}={SecondRole}"];
        return copy;
    }
}
