using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Members;

/// <summary>Runs jobs on the data directories of members.</summary>
internal sealed class MemberData(CommandContext context)
{
    /// <summary>Long enough to copy a large cluster. A recovery that makes no progress ends itself after ten minutes.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromDays(1);

    /// <summary>Returns a script together with the functions that rename and delete data directories.</summary>
    public static string Script(string name) => SwarmJobScripts.Read("data-directory.sh") + SwarmJobScripts.Read(name);

    /// <summary>Names the directories that keep the previous data.</summary>
    public string NewId() => context.Clock.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);

    /// <summary>Deletes the renamed data directories on every host.</summary>
    public async Task DiscardAsync(CancellationToken cancel)
    {
        foreach (PatroniMember member in context.Topology.Patroni.Members)
        {
            context.Report.Step($"Deleting the previous data of {member.Name}");
            foreach (string line in (await RunAsync(member.Name, "discard", "", cancel)).Lines)
                context.Report.Good(member.Name, line.Replace('|', ' '));
        }
    }

    /// <summary>Runs the script that is named after the purpose.</summary>
    public async Task<SwarmJobResult> RunAsync(string member, string purpose, string id, CancellationToken cancel)
    {
        SwarmJob job = await JobAsync(member, purpose, Script($"{purpose}.sh"), cancel);
        job = job with
        {
            Environment = new Dictionary<string, string> { ["HAPG_ID"] = id },
            Limit = Limit,
        };
        return Succeeded(member, await context.Jobs.RunAsync(job, cancel));
    }

    /// <summary>Returns a job with the member's host, image, data and secrets.</summary>
    public async Task<SwarmJob> JobAsync(string name, string purpose, string script, CancellationToken cancel)
    {
        DeployedMember member =
            (await MemberFence.MembersAsync(context, cancel)).FirstOrDefault(m => m.Name == name)
            ?? throw DeployException.PreconditionMissing(
                $"The swarm has no service {context.Topology.Name}_{name}.",
                "Run 'deploy' first."
            );
        ContainerSpec container = member.Service.Spec!.TaskTemplate!.ContainerSpec!;
        return new()
        {
            Purpose = purpose,
            Image = container.Image ?? context.Topology.Patroni.Image,
            Script = script,
            NodeId = (await BackupProbe.NodeAsync(context, "patroni", member.Host, cancel)).Id,
            Mounts = [.. (container.Mounts ?? []).Where(static m => m.Target is "/var/lib/postgresql" or "/dev/shm")],
            Secrets = [.. container.Secrets ?? []],
        };
    }

    /// <exception cref="DeployException">The job failed.</exception>
    public static SwarmJobResult Succeeded(string member, SwarmJobResult result) =>
        result.Succeeded
            ? result
            : throw DeployException.Failed(
                $"{member}: {BackupProbe.Shortened(result.Error.Length > 0 ? result.Error : result.Output)}.",
                result.Started
                    ? "The member's data was not changed."
                    : "Run 'status' to see whether an operation is unfinished and how to continue. A restore can start on another "
                        + "member with --member NAME."
            );
}
