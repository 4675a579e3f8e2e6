using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Artifacts.Shared;
using SwarmPlacement = Docker.DotNet.Models.Placement;
using SwarmTaskStatus = Docker.DotNet.Models.TaskStatus;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Runs one-shot services and always removes them, also after Ctrl-C.</summary>
internal sealed class SwarmJobRunner(SwarmClient swarm, string cluster)
{
    /// <summary>Bytes for what a script writes: small files, and an engine's report of a pull, but no data.</summary>
    private const long Scratch = 64 << 20;

    /// <summary>For how long a host may be away in the middle of a script. Swarm calls its task "running" for a day.</summary>
    private static readonly TimeSpan s_hostLimit = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan s_hostPause = TimeSpan.FromSeconds(10);

    /// <summary>A job with a higher limit survives an outage of the manager, and its limit is not scaled.</summary>
    private static readonly TimeSpan s_longJob = TimeSpan.FromMinutes(30);

    private static readonly ScaledLimit s_removalLimit = ScaledLimit.Docker(TimeSpan.FromSeconds(15));

    /// <summary>After a job's limit its program still reads its log, for 75 s at most, and removes it.</summary>
    private static readonly TimeSpan s_afterLimit = TimeSpan.FromMinutes(6);

    /// <summary>Of a service without the label of a limit, from an earlier version: the longest limit that one had there.</summary>
    private static readonly TimeSpan s_longestLimit = TimeSpan.FromMinutes(15);

    /// <summary>The swarm's clock has reached this: when the newest task of a job was created, in ticks.</summary>
    private long _reached;

    /// <summary>Unique to this runner, and on all of its services.</summary>
    public string Owner { get; } = Guid.NewGuid().ToString("N");

    /// <summary>The images for lack of which a job could not run.</summary>
    public ConcurrentBag<string> MissingImages { get; } = [];

    public Task<SwarmJobResult> RunAsync(SwarmJob job, CancellationToken cancel) =>
        job.Limit > s_longJob
            ? swarm.Retries.DuringAsync(() => RunOnAnyNodeAsync(job, cancel), null, cancel)
            : RunOnAnyNodeAsync(job with { Limit = new[] { swarm.Scale.Of(ScaledLimit.Docker(job.Limit)), job.LeastLimit }.Max() }, cancel);

    /// <summary>Swarm may choose a node that lacks the image or disk space. A job for any node then tries each node.</summary>
    private async Task<SwarmJobResult> RunOnAnyNodeAsync(SwarmJob job, CancellationToken cancel)
    {
        SwarmJobResult first = await RunWithAnyImageAsync(job, cancel);
        if (job.NodeId is not null || !IsRejectedByHost(first))
            return first;
        IReadOnlyList<TaskResponse> tasks = await swarm.StackTasksAsync(cluster, cancel);
        IEnumerable<SwarmNode> nodes = (await swarm.NodesAsync(cancel))
            .Where(n => n is { Ready: true, Availability: "active" } && tasks.Any(t => t.NodeID == n.Id))
            .OrderByDescending(n => tasks.Count(t => t.NodeID == n.Id && t.Status?.State == TaskState.Running));
        foreach (SwarmNode node in nodes)
        {
            SwarmJobResult result = await RunWithAnyImageAsync(job with { NodeId = node.Id }, cancel);
            if (!IsRejectedByHost(result))
                return result;
        }
        return first;

        static bool IsRejectedByHost(SwarmJobResult result) =>
            !result.Started
            && (TaskFailure.IsImageMissing(result.Error) || result.Error.Contains("no space left on device", StringComparison.Ordinal));
    }

    private async Task<SwarmJobResult> RunWithAnyImageAsync(SwarmJob job, CancellationToken cancel)
    {
        // Its task would wait there until the limit.
        if (
            job.NodeId is not null
            && (await swarm.NodesAsync(cancel)).FirstOrDefault(n => n.Id == job.NodeId) is { Availability: "drain" or "pause" } node
        )
            return new SwarmJobResult(
                false,
                -1,
                "",
                $"{node.Hostname} does not accept tasks, because its availability is \"{node.Availability}\" (use 'docker node update "
                    + "--availability active')"
            );
        SwarmJobResult? missing = null;
        await foreach (string image in new JobImages(swarm, cluster).CandidatesAsync(job, cancel).Distinct())
        {
            SwarmJobResult result = await RunServiceAsync(job with { Image = image }, cancel);
            if (result.Started || !TaskFailure.IsImageMissing(result.Error))
                return result;
            missing ??= result;
        }
        MissingImages.Add(job.Image);
        return missing!;
    }

    private async Task<SwarmJobResult> RunServiceAsync(SwarmJob job, CancellationToken cancel)
    {
        string name = $"{Shortened(cluster)}-{job.Purpose}-{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(4))}";
        try
        {
            // Such a node still counts as ready if it has just failed, or if its address has changed and its networks do not work.
            string[] constraints = job.NodeId is not null
                ? [$"node.id == {job.NodeId}"]
                :
                [
                    .. (await swarm.NodesAsync(cancel))
                        .Where(static n => n.UnreachableAt is not null)
                        .Select(static n => $"node.id != {n.Id}"),
                ];
            await swarm.CreateServiceAsync(Specify(name, job, constraints), cancel);
            cancel.ThrowIfCancellationRequested();
            return await FollowAsync(name, job, cancel);
        }
        finally
        {
            // By name, which is known before the engine answers: a connection that broke may have left a service.
            await RemoveAsync(name);
        }
    }

    /// <returns>The name of an unfinished job with this purpose; null if there is none.</returns>
    public async Task<string?> RunningAsync(string purpose, CancellationToken cancel)
    {
        foreach (SwarmService service in (await swarm.AllServicesAsync(cancel)).Where(s => IsOfCluster(s, cluster)))
        {
            if (
                service.Spec?.Name is { } name
                && name.StartsWith($"{Shortened(cluster)}-{purpose}-", StringComparison.Ordinal)
                && (await swarm.FindTasksAsync(name, cancel))?.Any(static t => t.Status?.State is < TaskState.Complete) == true
            )
                return name;
        }
        return null;
    }

    /// <summary>Removes what programs left behind that were killed; never a service of a program that may be running.</summary>
    /// <param name="deadOwner">A run of which it is known that it died; null where none is.</param>
    /// <returns>How many were removed.</returns>
    public async Task<int> RemoveLeftoversAsync(string? deadOwner, CancellationToken cancel)
    {
        IReadOnlyList<string> left = await LeftoversAsync(deadOwner, cancel);
        foreach (string service in left)
            await RemoveAsync(service);
        return left.Count;
    }

    /// <summary>Names of this cluster's one-shot services that no living program waits for.</summary>
    /// <param name="deadOwner">A run of which it is known that it died; null where none is.</param>
    public async Task<IReadOnlyList<string>> LeftoversAsync(string? deadOwner, CancellationToken cancel) =>
        LeftoversAmong(
            await swarm.AllServicesAsync(cancel),
            cluster,
            deadOwner,
            new DateTime(Interlocked.Read(ref _reached), DateTimeKind.Utc)
        );

    // All times are of the swarm's own clock, and the newest of them is one that it has passed: no machine's clock is compared with
    // another's.
    internal static IReadOnlyList<string> LeftoversAmong(
        IReadOnlyList<SwarmService> services,
        string cluster,
        string? deadOwner,
        DateTime reached
    )
    {
        DateTime now = services.SelectMany(static s => new[] { s.CreatedAt, s.UpdatedAt }).OfType<DateTime>().Append(reached).Max();
        return
        [
            .. services
                .Where(s => IsOfCluster(s, cluster) && (IsOwnedBy(s, deadOwner) || s.CreatedAt + Limit(s) + s_afterLimit < now))
                .Select(static s => s.Spec!.Name!),
        ];
    }

    private static bool IsOfCluster(SwarmService service, string cluster) => Label(service, StackLabels.SwarmJob) == cluster;

    private static bool IsOwnedBy(SwarmService service, string? owner) =>
        owner is not null && Label(service, StackLabels.JobOwner) == owner;

    private static TimeSpan Limit(SwarmService service) =>
        int.TryParse(Label(service, StackLabels.JobLimit), CultureInfo.InvariantCulture, out int seconds)
            ? TimeSpan.FromSeconds(seconds)
            : s_longestLimit;

    private static string? Label(SwarmService service, string name) =>
        service.Spec?.Labels?.TryGetValue(name, out string? value) == true ? value : null;

    private async Task<SwarmJobResult> FollowAsync(string service, SwarmJob job, CancellationToken cancel)
    {
        TaskResponse? task = null;
        string? shown = null;
        bool gone = false,
            lost = false;
        long looked = swarm.Clock.GetTimestamp(),
            there = looked;
        bool ended = await Wait.UntilAsync(
            swarm.Clock,
            job.Limit,
            async () =>
            {
                // The task is read last, because it may finish while another request is retried.
                if (swarm.Clock.GetElapsedTime(looked) >= s_hostPause)
                {
                    looked = swarm.Clock.GetTimestamp();
                    if ((await swarm.NodesAsync(cancel)).All(n => n.Ready || n.Id != task?.NodeID))
                        there = looked;
                    if (job.Progress is { } report && await SwarmJobLog.LastLineAsync(swarm, service, cancel) is { } line && line != shown)
                        report(shown = line);
                }
                IReadOnlyList<TaskResponse>? tasks = await swarm.FindTasksAsync(service, cancel);
                if (tasks is null)
                    return gone = true;
                task = tasks is [var newest, ..] ? newest : null;
                if (task?.CreatedAt is { } created)
                    Interlocked.Exchange(ref _reached, Math.Max(created.Ticks, Interlocked.Read(ref _reached)));
                if (
                    task?.Status?.State
                    is TaskState.Complete
                        or TaskState.Failed
                        or TaskState.Rejected
                        or TaskState.Shutdown
                        or TaskState.Orphaned
                )
                    return true;
                return lost = swarm.Clock.GetElapsedTime(there, looked) >= s_hostLimit;
            },
            cancel,
            eager: true
        );
        if (gone)
            return new SwarmJobResult(false, -1, "", $"job {service} was removed by another process before it finished");
        if (lost)
            return new SwarmJobResult(
                false,
                -1,
                "",
                $"the job's host has been down for {s_hostLimit.TotalMinutes:0} min, so its outcome is unknown"
            );
        if (!ended)
            return new SwarmJobResult(
                false,
                -1,
                "",
                $"the job did not finish within {job.Limit.TotalSeconds:0} s (task: {TaskFailure.Describe(task)})"
            );
        if (task?.Status is not { } status)
            return new SwarmJobResult(false, -1, "", TaskFailure.Describe(task));
        if (status.State is not TaskState.Complete && string.IsNullOrEmpty(status.ContainerStatus?.ContainerID))
            return new SwarmJobResult(false, -1, "", TaskFailure.Describe(task));
        if (status.State is TaskState.Rejected)
            return WithoutEnd(status, "", TaskFailure.Describe(task));
        Observation<SwarmJobLog> read = await SwarmJobLog.ReadAsync(swarm, service, status.State is TaskState.Complete, cancel);
        if (!read.IsSeen(out SwarmJobLog? log, out string? unseen))
            return WithoutEnd(status, "", $"the job's log could not be read ({unseen})");
        return log.ExitCode is { } code
            ? new SwarmJobResult(true, code, log.Output, log.Error)
            : WithoutEnd(status, log.Output, log.Error.Length > 0 ? log.Error : TaskFailure.Describe(task));
    }

    /// <summary>
    /// What is known of a script whose last line is missing in its log. That it ended well is no answer: what it said is not known.
    /// </summary>
    internal static SwarmJobResult WithoutEnd(SwarmTaskStatus status, string output, string error)
    {
        long code = status.ContainerStatus?.ExitCode ?? -1;
        return code == 0
            ? new SwarmJobResult(true, -1, output, $"the job succeeded, but its output could not be read: {error}")
            : new SwarmJobResult(status.State is TaskState.Complete or TaskState.Failed, (int)code, output, error);
    }

    private ServiceSpec Specify(string name, SwarmJob job, string[] constraints) =>
        new()
        {
            Name = name,
            Labels = new Dictionary<string, string>
            {
                [StackLabels.SwarmJob] = cluster,
                [StackLabels.JobOwner] = Owner,
                [StackLabels.JobLimit] = Math.Ceiling((job.Limit + job.StopGracePeriod).TotalSeconds)
                    .ToString(CultureInfo.InvariantCulture),
            },
            Mode = new ServiceMode { Replicated = new ReplicatedService { Replicas = 1 } },
            EndpointSpec = new EndpointSpec { Mode = "dnsrr" },
            TaskTemplate = new TaskSpec
            {
                RestartPolicy = new SwarmRestartPolicy { Condition = "none" },
                Placement = constraints.Length == 0 ? null : new SwarmPlacement { Constraints = constraints },
                // Read back through the manager, whatever the engine's default driver is.
                LogDriver = new SwarmDriver { Name = "json-file" },
                Networks = [.. job.Networks.Select(static n => new NetworkAttachmentConfig { Target = n })],
                ContainerSpec = new ContainerSpec
                {
                    Image = job.Image,
                    User = job.User,
                    CapabilityAdd = job.Capabilities,
                    Command = ["/bin/bash", "-c", SwarmJobLog.Framed(job.Script)],
                    Env = [.. job.Environment.Select(static e => $"{e.Key}={GoTemplate.Literal(e.Value)}")],
                    // A script's files, with passwords among them, are in memory only.
                    ReadOnly = true,
                    Mounts =
                    [
                        .. job.Mounts,
                        new Mount
                        {
                            Type = "tmpfs",
                            Target = "/tmp",
                            TmpfsOptions = new TmpfsOptions { SizeBytes = Scratch },
                        },
                    ],
                    Secrets = [.. job.Secrets],
                    Configs = [.. job.Configs],
                    Labels = new Dictionary<string, string> { [StackLabels.SwarmJob] = cluster, [StackLabels.JobPurpose] = job.Purpose },
                    StopGracePeriod = job.StopGracePeriod,
                    Healthcheck = new HealthcheckConfig { Test = ["NONE"] },
                },
            },
        };

    /// <summary>Whether a job with this purpose has a running task.</summary>
    public async Task<bool> StartedAsync(string purpose, CancellationToken cancel) => (await RunningTasksAsync(purpose, cancel)).Any();

    public async Task<IEnumerable<TaskResponse>> RunningTasksAsync(string purpose, CancellationToken cancel) =>
        (
            await swarm.Api.Tasks.ListAsync(
                new TasksListParameters { Filters = Filters.Of("label", $"{StackLabels.SwarmJob}={cluster}") },
                cancel
            )
        ).Where(t =>
            t.Status?.State == TaskState.Running
            && t.Spec?.ContainerSpec?.Labels?.TryGetValue(StackLabels.JobPurpose, out string? found) == true
            && found == purpose
        );

    // Swarm allows 63 characters.
    private static string Shortened(string name) => name.Length > 36 ? name[..36] : name;

    private async Task RemoveAsync(string name)
    {
        try
        {
            await swarm.Retries.ChangeAsync(AttemptAsync, HttpStatusCode.NotFound, CancellationToken.None);
        }
        catch (Exception e) when (e is DockerApiException or IOException || EngineFailure.IsConnection(e))
        {
            // Gone already, or the manager is: the next run removes leftovers.
        }

        async Task AttemptAsync()
        {
            using CancellationTokenSource limit = new(swarm.Scale.Of(s_removalLimit));
            await swarm.Api.Swarm.RemoveServiceAsync(name, limit.Token);
        }
    }
}
