using System.Diagnostics;
using System.Text.Json.Nodes;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Executes the steps of findings.</summary>
internal sealed class RepairActions(CommandContext context, ClusterState state)
{
    public Step Of(RepairStep step) => new(step.Kind, step.Subject, step.Title, step.Effect, cancel => RunAsync(step, cancel));

    private Task RunAsync(RepairStep step, CancellationToken cancel) =>
        step switch
        {
            RepairStep.Issue issue => new CertificateRepair(context, state).IssueAsync(issue.Files, cancel),
            RepairStep.Install => new CertificateRepair(context, state).InstallAsync(cancel),
            RepairStep.Label label => LabelAsync(label, cancel),
            RepairStep.Rebuild rebuild => RebuildAsync(rebuild.Member, rebuild.Node, cancel),
            RepairStep.CreateService create => CreateAsync(create.Deployed, create.Name, cancel),
            RepairStep.ForceQuorum force => new EtcdReduction(context, state).ForceQuorumAsync(force.Member, cancel),
            RepairStep.EndForcedQuorum end => new EtcdReduction(context, state).ServeAsync(end.Member, cancel),
            RepairStep.ReduceEtcd => new EtcdReduction(context, state).ReduceAsync(cancel),
            RepairStep.Rejoin rejoin => new Election(context, state).RunAsync(rejoin.Primary, cancel),
            RepairStep.Register register => new Election(context, state).RestartPatroniAsync(register.Member, cancel),
            RepairStep.ResetAltered reset => ResetAsync(reset.NamesByMember, cancel),
            RepairStep.Configure configure => ConfigureAsync(configure.Patch, cancel),
            RepairStep.Objects objects => new AccessRepair(context).RestoreAsync(objects.Leader, objects.Changes, cancel),
            RepairStep.Passwords passwords => new AccessRepair(context).ReinstateAsync(passwords.Leader, passwords.Roles, cancel),
            RepairStep.CloseAccess => new AccessRepair(context).CloseAsync(cancel),
            _ => throw new UnreachableException(),
        };

    private async Task LabelAsync(RepairStep.Label step, CancellationToken cancel)
    {
        if (step.Previous is { } previous)
            await NodeLabels.RemoveAsync(context.Swarm, previous, NodeLabels.Names(state.Running(context.Topology)), cancel);
        await NodeLabels.SetAsync(context.Swarm, step.Node, step.Labels, cancel);
    }

    private async Task RebuildAsync(DeployedMember member, SwarmNode node, CancellationToken cancel)
    {
        await new HostPreparation([new(member.Name, member.Data)], []).RunAsync(context, node, cancel);
        // A running container still has the deleted directory mounted.
        await ServiceRestart.RunAsync(context, [member.Service], cancel);
    }

    private async Task CreateAsync(DesiredState deployed, string service, CancellationToken cancel)
    {
        StackApplier applier = new(context);
        await applier.PrepareAsync(deployed, state, cancel);
        await applier.CreateAsync(deployed.Services.Single(s => s.Name == service), cancel);
    }

    private Task ConfigureAsync(JsonObject patch, CancellationToken cancel)
    {
        EtcdAdministration etcd = new(context);
        string Patched(string now) => DynamicConfiguration.Patched(JsonNode.Parse(now) as JsonObject ?? [], patch).ToJsonString();
        return etcd.UpdateAsync($"{etcd.Prefix}/config", Patched, cancel);
    }

    private async Task ResetAsync(ILookup<string, string> altered, CancellationToken cancel)
    {
        await Task.WhenAll(altered.Select(EditAsync));
        // Patroni retries a failed start in every loop. A running server needs a reload.
        List<string> running =
        [
            .. altered
                .Select(static m => m.Key)
                .Where(m => Gate.Serving(m).IsOpen(context.Topology, state) || state.Server(m) is { Error: null }),
        ];
        if (running.Count > 0)
            await PatroniApi.AskEachAsync(context, "POST", "/reload", "", running, cancel);

        async Task EditAsync(IGrouping<string, string> member)
        {
            SwarmJob job = await new MemberData(context).JobAsync(member.Key, cancel);
            var result = await new AgentClient(context).RunAsync(new Disable([.. member]), job with { Secrets = [] }, cancel);
            result.Need($"Could not edit postgresql.auto.conf of {member.Key}", "Run 'doctor' to find the cause.");
        }
    }

    [AgentJob("auto-conf", "storage.directory.disable_settings")]
    internal sealed record Disable(string[] Names) : IAgentRequest<Done>;
}
