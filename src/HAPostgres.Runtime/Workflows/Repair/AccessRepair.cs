using System.Text.Json;
using System.Text.Json.Nodes;
using HAPostgres.Objects;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Restores the internal objects and passwords on the leader.</summary>
internal sealed class AccessRepair(CommandContext context)
{
    private string Superuser => context.Topology.Postgres.Superuser;

    private string Trust => $"hostssl all {Superuser} samenet trust clientcert=verify-ca";

    public async Task RestoreAsync(string leader, IReadOnlyList<ObjectStep> steps, CancellationToken cancel)
    {
        (string sql, string[] secrets) = ObjectUpdate.Script(context.Topology, steps);
        Request request = new(leader, sql, secrets.ToDictionary(SqlText.PasswordVariable));
        var result = await InternalJob.AsSuperuser(context, secrets).RunAsync(request, cancel);
        result.Need("Could not restore the cluster's own objects", "Fix the cause, then run 'deploy' again.");
    }

    /// <summary>If the superuser is locked out, it logs in by certificate meanwhile. The journal records this before it begins.</summary>
    public async Task ReinstateAsync(string leader, RolePassword[] roles, CancellationToken cancel)
    {
        JsonObject configuration = await DynamicConfiguration.ReadAsync(context, cancel);
        // An earlier release records a rotation only on the machine that started it.
        if (CertificateLogins.AreOpen(configuration, context.Topology))
            throw DeployException.Failed(Planner.UnfinishedRotation.Text);
        bool opens = roles.Any(r => r.Role == Superuser);
        try
        {
            if (opens)
            {
                (string name, string step) = ($"a repair of {context.Topology.Name}", $"{Superuser} can log in by certificate alone");
                (DateTimeOffset now, JsonElement noState) = (context.Clock.GetUtcNow(), JsonElement.Parse("null"));
                UnfinishedOperation record = new(OperationKind.Repair, name, "Run 'deploy' to finish it.", now, step, noState);
                await UnfinishedOperation.Journal(context).ChangeAsync(all => all.Append(record), cancel);
                configuration["postgresql"]!["pg_hba"]!.AsArray().Insert(0, Trust);
                await DynamicConfiguration.ApplyAsync(context, configuration, cancel);
            }
            await PasswordChange.RunAsync(
                context,
                new()
                {
                    Roles = roles,
                    Waits = opens,
                    Leader = leader,
                },
                cancel
            );
        }
        finally
        {
            if (opens)
                await Cleanup.TryAsync(context.Report, $"{Superuser} needs no password until the next 'deploy'", () => CloseAsync(default));
        }
    }

    public async Task CloseAsync(CancellationToken cancel)
    {
        JsonObject configuration = await DynamicConfiguration.ReadAsync(context, cancel);
        configuration["postgresql"]?["pg_hba"]?.AsArray().RemoveAll(line => $"{line}" == Trust);
        await DynamicConfiguration.ApplyAsync(context, configuration, cancel);
        await UnfinishedOperation.Journal(context).ChangeAsync(static all => all.Where(static o => o.Kind != OperationKind.Repair), cancel);
    }

    [AgentJob("own-objects", "postgres.internal.restore")]
    internal sealed record Request(string Leader, string Script, Dictionary<string, string> Passwords) : IAgentRequest<Done>;
}
