using System.Text;
using Docker.DotNet.Models;
using HAPostgres.Objects;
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
        IReadOnlyList<string> members = await MemberServices.PatroniNamesAsync(context, cancel);
        SwarmJobResult result = await InternalJob.RunAsync(
            context,
            new SwarmJob
            {
                Purpose = "sql-file",
                Image = topology.Patroni.Image,
                Script = SwarmJobScripts.ReadForSuperuser("run-file.sh"),
                Environment = new Dictionary<string, string>
                {
                    ["HAPG_HOSTS"] = string.Join(',', members.Select(m => $"{m}.{topology.Domain}")),
                    ["HAPG_PORT"] = $"{topology.Postgres.Port}",
                    ["HAPG_SUPERUSER"] = topology.Postgres.Superuser,
                    ["HAPG_DATABASE"] = database.Name,
                    ["HAPG_OWNER"] = database.Owner,
                    ["HAPG_FILE"] = file,
                    ["HAPG_SUM"] = sum,
                    ["HAPG_BEGIN"] = unwrapped.Begin,
                    ["HAPG_OVERLOAD_CHECK"] = ObjectScript.OverloadCheck,
                },
                Networks = [$"{topology.Name}_{topology.Networks.Internal}"],
                Configs = [await ConfigAsync(context, file, Encoding.UTF8.GetBytes(unwrapped.Body), cancel)],
                Limit = s_limit,
            },
            [.. InternalJob.Superuser, .. asSuperuser ? [] : new[] { $"role_{database.Owner}_password" }],
            cancel
        );
        if (result.ExitCode == 4)
            throw DeployException.Failed(
                $"The stack is deployed, but {file} did not run in database {database.Name}: {result.Error.Trim()}",
                $"Give {database.Owner} a password with 'secrets rotate', or remove the file from the manifest and run it manually."
            );
        // psql ends with 3 after an error of a statement. Any other end may have come after the COMMIT.
        if (!result.Succeeded && result.ExitCode != 3)
            throw DeployException.Failed(
                $"The stack is deployed, but it is unknown whether {file} ran in database {database.Name}: {result.Error.Trim()}",
                "Run 'deploy' again. The database records completed files, so no file runs twice."
            );
        if (!result.Succeeded)
            throw DeployException.Failed(
                $"The stack is deployed, but {file} failed in database {database.Name} and was rolled back: " + result.Error.Trim(),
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
}
