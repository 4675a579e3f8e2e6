using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Images;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>
/// Repairs the faults that would keep a command from reading the cluster. It restores the deployed state and applies no edit of the
/// manifest. It needs no progress record, because the next run finds the remaining faults again.
/// </summary>
internal sealed class ClusterRepair(CommandContext context, RepairScope scope, IReadOnlyList<UnfinishedOperation> unfinished)
{
    /// <summary>After this time the command continues, because its own steps may be the rest of the repair.</summary>
    private static readonly TimeSpan s_leaderLimit = TimeSpan.FromMinutes(2);

    private IReadOnlyList<Step> _images = [];
    private Evidence _evidence = null!;

    public IReadOnlyList<Fault> Faults { get; private set; } = [];

    public IReadOnlyList<Step> Steps => _images.Count > 0 ? _images : [.. Faults.SelectMany(static f => f.Steps)];

    public bool SeesLeader => _evidence.View?.ServingLeader is not null;

    public async Task PlanAsync(CancellationToken cancel)
    {
        await ReadAsync(cancel);
        // A stopped cluster has no tasks whose errors would show that images are missing.
        bool mayLackImages = ServiceFaults.HostsWithoutImages(_evidence).Length > 0 || _evidence.State.IsStopped;
        if (
            mayLackImages
            && _evidence.State.Specs.Any(s => s.TaskTemplate?.ContainerSpec?.Image?.Split('@')[0] == context.Topology.Patroni.Image)
        )
        {
            if (
                (await Observation.OfAsync(() => ImageSupply.PlanAsync(context, hosts: null, cancel), cancel)).IsSeen(
                    out var steps,
                    out string? reason
                )
            )
                _images = steps;
            else
                context.Report.Warn("images", $"could not check the hosts for missing images: {reason}");
        }
    }

    /// <summary>The plan of a readable cluster lists missing labels itself.</summary>
    public Plan AddTo(Plan plan) =>
        plan with
        {
            Changes =
            [
                .. Steps
                    .Where(s => !SeesLeader || s.Kind != HostFaults.Labeling)
                    .Select(static s => new Change(Subject.Service, s.Subject, s.Title, null, null, s.Effect)),
                .. plan.Changes,
            ],
            Notes = [.. Faults.Where(static f => f.Steps.Count > 0).Select(static f => $"{f.Where}: {f.What}"), .. plan.Notes],
        };

    public async Task RunAsync(CancellationToken cancel)
    {
        if (_images.Count > 0)
        {
            await ExecuteAsync(cancel);
            _images = [];
            // The probes need the images too.
            await ReadAsync(cancel);
        }
        foreach (Fault fault in Faults.Where(static f => f.Steps.Count > 0))
            context.Report.Warn(fault.Where, $"{fault.What}. {fault.Note}".TrimEnd());
        await ExecuteAsync(cancel);
        if (!_evidence.IsOffline)
            await context.Report.StepAsync("leader", "Waiting for a leader", () => WaitForLeaderAsync(cancel));
    }

    /// <exception cref="DeployException">The certificates have expired, and this machine cannot replace them.</exception>
    public void RequireCertificates()
    {
        // A manifest that names other secrets supplies the replacements itself.
        bool supplied = _evidence.Deployed.Secrets.Any(old =>
            old.Kind == SecretKind.Certificate && context.Topology.Secrets.All(s => s.Name != old.Name)
        );
        if (!supplied && CertificateFaults.StopsCluster(_evidence) && Faults is [{ Steps: [] } fault, ..])
            throw DeployException.PreconditionMissing(
                $"{fault.What}. Nothing was changed.",
                $"{fault.Manual} Then run the command again. {fault.Note}"
            );
    }

    private async Task ReadAsync(CancellationToken cancel)
    {
        _evidence = await new EvidenceReader(context)
        {
            AlwaysReadsCertificates = scope is RepairScope.Infrastructure or RepairScope.NewCa && !context.Topology.IsDevelopment,
        }.ReadAsync(members: scope == RepairScope.All, unfinished, cancel);
        Faults = Fault.All(context, _evidence, mayReplaceCa: scope == RepairScope.NewCa);
    }

    private async Task ExecuteAsync(CancellationToken cancel)
    {
        // 'start' has no prompt, and no client is connected.
        await new WorkflowRunner(context).RunUnrecordedAsync(Steps, _evidence.State.IsStopped ? null : "Repair the cluster?", cancel);
        if (context.Options.DryRun)
            throw new DeployException(
                ExitCode.ChangesPending,
                "The remaining steps can be planned only after this repair. Nothing was changed.",
                "Run the command without --dry-run."
            );
        context.Repairs = [.. context.Repairs, .. Steps.Select(static s => s.Kind)];
    }

    private async Task WaitForLeaderAsync(CancellationToken cancel)
    {
        WaitProgress progress = new(context.Report, context.Clock);
        if (!await Wait.UntilAsync(context.Clock, s_leaderLimit, HasLeaderAsync, cancel))
            context.Report.Warn("repair", $"no leader was found within {s_leaderLimit.TotalSeconds:0} s");
        // The observer remembers that the status ports have failed.
        context.ReloadSecrets();

        async Task<bool> HasLeaderAsync()
        {
            bool found =
                (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _)
                && (view.ServingLeader is not null || view.Paused);
            progress.Report(found ? null : "no leader was found yet");
            return found;
        }
    }
}

internal enum RepairScope
{
    None,

    /// <summary>Images, node labels and certificates, without which no operation can run.</summary>
    Infrastructure,

    /// <summary>As <see cref="Infrastructure"/>, with a new CA if ca.key is lost.</summary>
    NewCa,

    All,
}
