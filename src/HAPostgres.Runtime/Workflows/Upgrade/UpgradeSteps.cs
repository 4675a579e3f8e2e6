using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Deploy;

namespace HAPostgres.Runtime.Workflows.Upgrade;

/// <summary>What an upgrade, its rollback and its finish have in common.</summary>
internal sealed class UpgradeSteps(CommandContext context, UpgradeState state)
{
    private readonly UpgradeJobs _jobs = new(context, state);

    public Step Job(string command, string subject, string title, Effect effect = Effect.Nothing, string? member = null) =>
        new(command, subject, title, effect, cancel => _jobs.RunAsync(command, member, cancel));

    /// <summary>Applies the specifications in order, without waiting. A member converts or reverts its data when it starts.</summary>
    public async Task ApplyAsync(DesiredState version, IEnumerable<string> members, CancellationToken cancel) =>
        await (await PrepareAsync(version, members, cancel))(cancel);

    /// <summary>Does the reads of <see cref="ApplyAsync"/> and creates the configs, so that they can precede the pause.</summary>
    /// <returns>The updates.</returns>
    public async Task<Func<CancellationToken, Task>> PrepareAsync(
        DesiredState version,
        IEnumerable<string> members,
        CancellationToken cancel
    )
    {
        ClusterState swarm = await new StateReader(context).StackAsync(cancel);
        StackApplier applier = new(context);
        await applier.PrepareAsync(version, swarm, cancel);
        ServiceSpec[] due = [.. Due(version, swarm, members)];
        return async token =>
        {
            foreach (ServiceSpec service in due)
                await applier.UpdateAsync(service, wait: null, token);
        };
    }

    /// <summary>pgBackRest requires the same release on both ends, and rejects WAL until the stanza has the cluster's identifier.</summary>
    public Step Archive(DesiredState version) =>
        new("archive", "archives", "update the repositories and resume archiving", Effect.Nothing, cancel => ArchiveAsync(version, cancel))
        {
            DefersFailure = true,
        };

    /// <param name="archives">Whether <see cref="Archive"/> has succeeded. Otherwise, a backup of the other version would count.</param>
    public Step BackUp(DesiredState version, bool archives) =>
        new("backup", "backups", "take a full backup", Effect.Nothing, async cancel =>
        {
            if (!archives)
                await ArchiveAsync(version, cancel);
            foreach (BackupRepository repository in state.Deployed.Backup!.Repositories)
                await RunAsync(repository, new BackUpIfDue(), cancel);
        }) { DefersFailure = true };

    public Step Clean(DesiredState version) => new("clean", "members", "delete the temporary files", Effect.Nothing, async cancel =>
        {
            await Update(version).RemoveUnusedAsync(cancel);
            await Task.WhenAll((await _jobs.AvailableAsync(cancel)).Select(m => _jobs.RunAsync("clean", m, cancel)));
        }) { DefersFailure = true };

    private async Task ArchiveAsync(DesiredState version, CancellationToken cancel)
    {
        EquatableArray<BackupRepository> repositories = state.Deployed.Backup!.Repositories;
        RollingUpdate update = Update(version);
        await update.PrepareAsync(cancel);
        ClusterState swarm = await new StateReader(context).StackAsync(cancel);
        foreach (ServiceSpec service in Due(version, swarm, repositories.Select(static r => r.Name)))
            await update.UpdateAsync(service, cancel);
        // Concurrently, because the first scheduled backup would lock out the other repositories.
        await Task.WhenAll(repositories.Select(r => RunAsync(r, new RepositoryJob.UpdateStanza(), cancel)));
    }

    private async Task RunAsync(BackupRepository repository, IAgentRequest<Done> request, CancellationToken cancel)
    {
        var result = await new RepositoryJob(context, repository).RunAsync(request, TimeSpan.FromDays(1), cancel);
        result.Need(
            $"{repository.Name} has no backup of the running version",
            $"Check 'logs {repository.Name}', then run 'deploy'. If the upgrade is finished or rolled back, also update the "
                + "stanza as described in docs/upgrading.md."
        );
    }

    private RollingUpdate Update(DesiredState version) => new(context, version, new(), static failure => failure.ToDeployException(""));

    private IEnumerable<ServiceSpec> Due(DesiredState version, ClusterState swarm, IEnumerable<string> services) =>
        services.Join(Planner.Applied(version, swarm), key => $"{context.Topology.Name}_{key}", static s => s.Name, static (_, s) => s);

    [AgentJob("first-backup", "backup.repository.back_up_if_due")]
    internal sealed record BackUpIfDue : IAgentRequest<Done>;
}
