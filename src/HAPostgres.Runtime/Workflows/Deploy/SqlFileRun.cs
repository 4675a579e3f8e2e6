using System.Text;
using Docker.DotNet.Models;
using HAPostgres.Objects;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Runs an SQL file of a database, which reaches the server as a config of a one-shot service.</summary>
internal static class SqlFileRun
{
    /// <summary>A file may build indexes; what runs longer is no work for a deployment.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromHours(1);

    /// <exception cref="DeployException">It failed, or its end was not seen.</exception>
    public static async Task RunAsync(CommandContext context, ObjectStep step, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        string file = DatabaseFiles.NameOf(step.Key);
        DatabaseTopology database = topology.Postgres.Databases.First(d => d.Name == step.Key.Name);
        byte[] text = context.Artifacts.ReadSqlFile(file);
        string sum = DatabaseFiles.SumOf(text);
        UnwrappedFile unwrapped = UnwrappedFile.Of(Encoding.UTF8.GetString(text));
        bool asSuperuser = database.Owner == topology.Postgres.Superuser;
        InternalJob job = new(context)
        {
            Secrets = asSuperuser ? InternalJob.Superuser : [.. InternalJob.Superuser, $"role_{database.Owner}_password"],
            Settings = new()
            {
                Configs = [await ConfigAsync(context, file, Encoding.UTF8.GetBytes(unwrapped.Body), cancel)],
                Limit = s_limit,
            },
        };
        Request request = new(database.Name, database.Owner, file, sum, unwrapped.Begin, ObjectScript.OverloadCheck);
        var result = await job.RunAsync(request, cancel);
        if (result.Code == "verifier")
            throw DeployException.Failed(
                $"The stack is deployed, but {file} did not run in database {database.Name}: {result.Error}",
                $"Give {database.Owner} a password with 'secrets rotate', or remove the file from the manifest and run it manually."
            );
        if (!result.Succeeded && result.Code != "rolled-back")
            throw DeployException.Failed(
                $"The stack is deployed, but it is unknown whether {file} ran in database {database.Name}: {result.Error}",
                "Run 'deploy' again. The database records completed files, so no file runs twice."
            );
        if (!result.Succeeded)
            throw DeployException.Failed(
                $"The stack is deployed, but {file} failed in database {database.Name} and was rolled back: " + result.Error,
                LockTimeout.Remedy(result.Error) ?? "Correct the file, build, and run 'deploy' again to resume with this file."
            );
    }

    /// <summary>The deployment's end removes configs that no service mounts.</summary>
    private static async Task<SwarmConfigReference> ConfigAsync(CommandContext context, string file, byte[] text, CancellationToken cancel)
    {
        string name = $"{context.Topology.Name}_sql_{DatabaseFiles.SumOf(text)[..16]}";
        IList<SwarmConfig> there = await context.Swarm.Api.Configs.ListConfigsAsync(cancel);
        string? id = there.FirstOrDefault(c => c.Spec?.Name == name)?.ID;
        if (id is null)
        {
            SwarmConfigSpec spec = new()
            {
                Name = name,
                Data = text,
                Labels = new Dictionary<string, string> { [StackLabels.Namespace] = context.Topology.Name },
            };
            id = (await context.Swarm.Api.Configs.CreateConfigAsync(new SwarmCreateConfigParameters { Config = spec }, cancel)).ID;
        }
        return new()
        {
            ConfigID = id,
            ConfigName = name,
            File = new()
            {
                Name = $"/etc/hapostgres/{file}",
                UID = "0",
                GID = "0",
                Mode = 0b100_100_100,
            },
        };
    }

    [AgentJob("sql-file", "postgres.sql_file.run")]
    internal sealed record Request(string Database, string Owner, string File, string Sum, string Begin, string OverloadCheck)
        : IAgentRequest<Done>;
}
