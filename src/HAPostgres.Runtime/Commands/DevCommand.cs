using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Checking;
using HAPostgres.Runtime.Dev;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Postgres;
using Npgsql;

namespace HAPostgres.Runtime.Commands;

/// <summary>The commands for a development cluster.</summary>
internal sealed class DevCommand(ClusterTopology? compiled)
{
    private static readonly Option<int?> s_port = new("--port")
    {
        Description =
            "First of four consecutive ports on 127.0.0.1. Default: the current port or, for a new cluster, a port derived from its name.",
        HelpName = "port",
    };

    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "Confirm the deletion with the development cluster's name instead of a prompt.",
        HelpName = "name",
    };

    public Command Build()
    {
        DetailedCommand dev = new(
            "dev",
            "Run the manifest's cluster on the local Docker Engine, for development and tests.",
            """
            Examples:
              dev up                               create or update the development cluster
              dev psql -U shop -d shop             connect to it
              dev drill --only container           kill its leader during writes
              dev down                             remove it with all its data
            """ + CommandLine.ExitCodes
        )
        {
            Subcommand("up", "Create or update the development cluster, and configure applications to use it.", s_port, UpAsync),
            Subcommand("down", "Remove the development cluster with all its data. Prompts for its name.", s_confirm, DownAsync),
        };
        CommandDefinition[] shared =
        [
            StatusCommand.Definition,
            PsqlCommand.Definition,
            SwitchoverCommand.Definition,
            DrillCommand.Definition,
            RestartCommand.Definition,
            LogsCommand.Definition,
            DoctorCommand.Definition,
        ];
        foreach (CommandDefinition command in shared)
            dev.Add(
                (command with { Options = [.. command.Options, .. ManifestOptions.All], Examples = [$"dev {command.Examples[0]}"] }).Build(
                    OpenAsync
                )
            );
        return dev;
    }

    private static DetailedCommand Subcommand(
        string name,
        string description,
        Option own,
        Func<ParseResult, RunOptions, Reporter, CancellationToken, Task<ExitCode>> work
    )
    {
        DetailedCommand command = new(name, description, CommandLine.ExitCodes.TrimStart());
        foreach (Option option in ManifestOptions.All.Prepend(own))
            command.Add(option);
        command.SetAction(
            (parsed, cancel) =>
            {
                RunOptions run = GlobalOptions.Read(parsed);
                Reporter report = new(run.Json) { Verbose = run.Verbose, Translate = DevAdvice.Translate };
                return FailureReport.GuardAsync($"dev {name}", report, run.Verbose, () => work(parsed, run, report, cancel), cancel);
            }
        );
        return command;
    }

    private ManifestSource Manifest(ParseResult parsed) =>
        ManifestOptions.Read(parsed, compiled?.Name) is [var only]
            ? only
            : throw DeployException.BadUsage("'dev' operates on one cluster at a time.", "Specify --manifest once.");

    private async Task<ExitCode> UpAsync(ParseResult parsed, RunOptions run, Reporter report, CancellationToken cancel)
    {
        int? port = parsed.GetValue(s_port);
        if (port is < 1024 or > 65532)
            throw DeployException.BadUsage($"--port {port} is out of range.", "Specify a port from 1024 to 65532.");
        (ClusterTopology source, var sqlFiles) = DevManifest.Compile(Manifest(parsed));
        try
        {
            using IDisposable held = await DevLock.TakeAsync(report, cancel);
            using DevSession session = await DevSession.OpenAsync(source, run, report, cancel);
            ClusterTopology topology = await new DevUp(session, sqlFiles) { Port = port }.RunAsync(cancel);
            await PrintAsync(session, topology, cancel);
            return ExitCode.Success;
        }
        catch (Exception e) when (cancel.IsCancellationRequested && Failure.FollowsCancellation(e))
        {
            throw new DeployException(
                ExitCode.Cancelled,
                "Canceled.",
                "Run 'dev up' to continue, or 'dev down' to remove what was created."
            );
        }
    }

    private static async Task PrintAsync(DevSession session, ClusterTopology topology, CancellationToken cancel)
    {
        DevConnections connections = new(session, topology);
        string version = await VersionAsync(session, topology, cancel),
            id = UserSecrets.IdOf(session.Source);
        var ports = new
        {
            Pool = topology.PgBouncer.Port,
            Leader = topology.HAProxy.PrimaryPort,
            Replicas = topology.HAProxy.ReplicasPort,
        };
        Dictionary<string, string> strings = (
            from database in topology.Postgres.Databases
            let role = connections.RoleFor(database)
            where role is not null
            select (database.Name, connections.ConnectionString(ports.Pool, database.Name, role).ConnectionString)
        ).ToDictionary();
        Reporter report = session.Report;
        report.Good("ready", $"{topology.Name} is a development cluster without backups");
        report.Line("query", $"SHOW server_version returned {version}");
        report.Line("ports", $"pooler {ports.Pool}, leader {ports.Leader}, replicas {ports.Replicas}, on 127.0.0.1");
        report.Line("applications", $"projects with the UserSecretsId {id} use it in the Development environment");
        // The console would wrap the lines, which breaks copying.
        foreach ((string database, string text) in strings)
            await report.Console.Profile.Out.Writer.WriteLineAsync($"{database}: {text}", cancel);
        report.Json(
            new
            {
                Cluster = topology.Name,
                Ports = ports,
                UserSecretsId = id,
                ConnectionStrings = strings,
            }
        );
    }

    private static async Task<string> VersionAsync(DevSession session, ClusterTopology topology, CancellationToken cancel)
    {
        using CommandContext context = session.Context(topology);
        Database database = new(context);
        try
        {
            await using NpgsqlConnection connection = (await database.OpenAtPoolerAsync(DevTopology.Host, cancel)).Connection;
            return await Database.ScalarAsync<string>(connection, "SHOW server_version", cancel);
        }
        catch (Exception e) when (Database.IsFailure(e, cancel))
        {
            throw DeployException.Failed(
                $"A query through the pooler failed: {database.Explain(e)}.",
                "Run 'dev doctor' to find the cause."
            );
        }
    }

    private async Task<ExitCode> DownAsync(ParseResult parsed, RunOptions run, Reporter report, CancellationToken cancel)
    {
        ClusterTopology source = DevManifest.Resolve(Manifest(parsed));
        using IDisposable held = await DevLock.TakeAsync(report, cancel);
        using DevSession session = await DevSession.OpenAsync(source, run, report, cancel);
        bool removed = await new DevDown(session).RunAsync(parsed.GetValue(s_confirm), cancel);
        report.Good(session.Name, removed ? "removed with all its data. The images are kept." : "does not exist on this Docker Engine");
        report.Json(new { Cluster = session.Name, Removed = removed });
        return ExitCode.Success;
    }

    private async Task<CommandContext> OpenAsync(ParseResult parsed, RunOptions run, Reporter report, CancellationToken cancel)
    {
        DevSession session = await DevSession.OpenAsync(DevManifest.Resolve(Manifest(parsed)), run, report, cancel);
        try
        {
            if (!await session.OwnsNameAsync(cancel) || session.ReadTopology() is not { } topology)
                throw DeployException.PreconditionMissing(
                    $"{session.Name} has not been started by this user on this engine.",
                    "Run 'dev up'."
                );
            // Standard output belongs to the command.
            await Console.Error.WriteLineAsync($"Using the development cluster {session.Name}.", cancel);
            // Log lines are not advice.
            if (parsed.CommandResult.Command.Name != LogsCommand.Definition.Name)
                report.Translate = DevAdvice.Translate;
            return session.Context(topology);
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }
}
