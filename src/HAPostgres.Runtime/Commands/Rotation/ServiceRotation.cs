using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands.Rotation;

/// <summary>
/// Changes secrets that services of the cluster hold, which get them when they restart. PostgreSQL has one password for a role: until all
/// have the new one, members log in by their certificate alone, and poolers as a second role.
/// </summary>
/// <param name="chosen">Whose roles get the new passwords here.</param>
/// <param name="letsIn">Whether members log in by their certificates meanwhile, although no role is changed here.</param>
internal sealed class ServiceRotation(
    CommandContext context,
    DesiredState wanted,
    PlanBasis before,
    IReadOnlyList<SecretFile> chosen,
    bool letsIn
)
{
    private const string Lookup = "pgbouncer_password";
    private const string LookupVariable = "HAPG_LOOKUP_ROLE";

    private readonly IReadOnlyList<RolePassword> _roles = PasswordChange.RolesOf(context.Topology, chosen);

    /// <summary>What runs meanwhile. The logins of Patroni's REST API and of the status page are no roles.</summary>
    private readonly DesiredState _meanwhile =
        !letsIn && PasswordChange.RolesOf(context.Topology, chosen).Count == 0
            ? wanted
            : wanted with
            {
                Dynamic = CertificateLogins.Open(wanted.Dynamic, context.Topology),
            };
    private readonly StackApplier _applier = new(context);

    private bool ChangesLookup => ChangesLookupRole(chosen);

    /// <summary>Whether a change of the plan is one that an unfinished rotation leaves.</summary>
    public static bool Makes(Change change) => change.IsSecretMount || change.IsEnvironmentVariable(LookupVariable) || change.IsPgHba;

    /// <param name="publish">Makes the Swarm secrets.</param>
    public async Task RunAsync(Func<Task> publish, CancellationToken cancel)
    {
        MemberSettings settings = new(context);
        await settings.ApplyAsync(_meanwhile.Dynamic, cancel);
        await publish();
        // Services are due from now on, and take along the configs that were no reason for a restart.
        PlanBasisReader reader = new(context);
        await _applier.PrepareAsync(_meanwhile, await reader.ReadSwarmAsync(cancel), cancel);
        ReadinessWatch readiness = new(context, _meanwhile, await TaskWatch.BeginAsync(context, _meanwhile, cancel));
        try
        {
            if (_roles.Count > 0)
                await context.Report.StepAsync("roles", "Changing passwords in PostgreSQL", () => ChangeRolesAsync(cancel));
            // Without a new password it has no metrics of PostgreSQL.
            await UpdateAsync(ServiceKind.Metrics, static s => s, readiness, cancel);
            if (ChangesLookup)
                await context.Report.StepAsync("poolers", "Updating the poolers", () => ChangePoolersAsync(readiness, cancel));
            PlanBasis now = before with
            {
                State = before.State with { Dynamic = Observation.Seen(_meanwhile.Dynamic) },
                Services = await PlanBasisReader.ServicesAsync(context, cancel),
            };
            DeployOptions options = new();
            await context.Report.StepAsync(
                "services",
                () =>
                    new RollingUpdate(context, _meanwhile, _applier, readiness, new MemberRemoval(context, options.Data), options).RunAsync(
                        now,
                        cancel
                    )
            );
            await context.Report.StepAsync("wait", "Waiting for the cluster to be ready", () => readiness.WaitAsync(cancel));
        }
        catch (ServiceFailure failure)
        {
            throw new DeployException(
                failure.ToDeployException("").ExitCode,
                failure.Message,
                "Check 'status' and 'logs'. "
                    + $"{(_roles.Count > 0 ? "Members authenticate with certificates until the rotation finishes. " : "")}Rerun the "
                    + "command to resume."
            );
        }
        await settings.ApplyAsync(wanted.Dynamic, cancel);
        await _applier.RemoveUnusedAsync(Planner.Unused(context.Topology, wanted, await reader.ReadSwarmAsync(cancel)), cancel);
        if (ChangesLookup)
            await PasswordChange.RunAsync(context, new PasswordChange { Dropped = CertificateLogins.SecondLookupRole }, cancel);
    }

    /// <summary>Before anything else of the running configuration is looked at, which needs a login.</summary>
    public static async Task LetCertificatesInAsync(CommandContext context, CancellationToken cancel)
    {
        JsonObject dynamic = await DynamicConfiguration.ReadAsync(context, cancel);
        if (!CertificateLogins.AreOpen(dynamic, context.Topology))
            await new MemberSettings(context).ApplyAsync(CertificateLogins.Open(dynamic, context.Topology), cancel);
    }

    /// <summary>Gives roles what their Swarm secrets hold now, but for the poolers' own, which has its time.</summary>
    public static async Task ChangeRolesAsync(CommandContext context, IReadOnlyList<SecretFile> chosen, CancellationToken cancel)
    {
        List<RolePassword> roles = [.. PasswordChange.RolesOf(context.Topology, chosen).Where(static r => r.Target != Lookup)];
        if (roles.Count > 0)
            await PasswordChange.RunAsync(context, new PasswordChange { Roles = roles }, cancel);
    }

    private Task ChangeRolesAsync(CancellationToken cancel)
    {
        IEnumerable<RolePassword> others = _roles.Where(static r => r.Target != Lookup);
        return PasswordChange.RunAsync(
            context,
            new PasswordChange
            {
                Waits = true,
                Roles = ChangesLookup ? [.. others, new RolePassword(CertificateLogins.SecondLookupRole, Lookup)] : [.. others],
                Second = ChangesLookup ? CertificateLogins.SecondLookupRole : "",
            },
            cancel
        );
    }

    // Each pooler logs in with what it has until it restarts: first as "pgbouncer" with the old password, then as the second role, and as
    // "pgbouncer" again once that has the new one.
    private async Task ChangePoolersAsync(ReadinessWatch readiness, CancellationToken cancel)
    {
        if ((await DueServices.OfAsync(context, _meanwhile, ServiceKind.Pooler, cancel)).Count == 0)
            return;
        await UpdateAsync(ServiceKind.Pooler, AsSecondRole, readiness, cancel);
        await PasswordChange.RunAsync(
            context,
            new PasswordChange { Roles = [new RolePassword(context.Topology.PgBouncer.AuthUser, Lookup)] },
            cancel
        );
        await UpdateAsync(ServiceKind.Pooler, static s => s, readiness, cancel);
    }

    private async Task UpdateAsync(
        ServiceKind kind,
        Func<ServiceSpec, ServiceSpec> change,
        ReadinessWatch readiness,
        CancellationToken cancel
    )
    {
        foreach (DueService due in (await DueServices.OfAsync(context, _meanwhile, kind, cancel)).Values)
            await _applier.UpdateAsync(change(due.Wanted), readiness, cancel);
    }

    private static ServiceSpec AsSecondRole(ServiceSpec pooler)
    {
        ServiceSpec copy = System.Text.Json.JsonSerializer.Deserialize<ServiceSpec>(System.Text.Json.JsonSerializer.Serialize(pooler))!;
        ContainerSpec container = copy.TaskTemplate!.ContainerSpec!;
        container.Env = [.. container.Env ?? [], $"{LookupVariable}={CertificateLogins.SecondLookupRole}"];
        return copy;
    }

    private static bool ChangesLookupRole(IReadOnlyList<SecretFile> chosen) => chosen.Any(static s => s.Target == Lookup);

    /// <exception cref="DeployException">The poolers' image would not log in as a second role.</exception>
    public static async Task CheckAsync(CommandContext context, IReadOnlyList<SecretFile> chosen, CancellationToken cancel)
    {
        if (!ChangesLookupRole(chosen))
            return;
        string image = await RunningImage.OfAsync(context, ServiceKind.Pooler, cancel) ?? context.Topology.PgBouncer.Image;
        SwarmJobResult result = await context.Jobs.RunAsync(
            new SwarmJob
            {
                Purpose = "pooler-image",
                Image = image,
                Script = $"grep --count {LookupVariable} /usr/local/bin/entrypoint",
            },
            cancel
        );
        if (!result.Succeeded)
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{Lookup} cannot be rotated because the entrypoint of image {image} does not support {LookupVariable}. Nothing was "
                    + "changed.",
                "Deploy the image of this release first, or specify other passwords to rotate."
            );
    }
}
