using System.CommandLine;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Restore;

namespace HAPostgres.Runtime.Commands;

/// <summary>Restores the cluster or one database to a point in time.</summary>
internal static class RestoreCommand
{
    private const string Name = "restore";

    private static readonly Option<string?> s_member = new("--member")
    {
        Description =
            "Member to restore first, which becomes the leader. Default: the current leader. With --database, the member whose "
            + "disk holds the private copy. Default: a replica.",
        HelpName = "member",
    };
    private static readonly Option<bool> s_discard = new("--discard")
    {
        Description =
            "Permanently delete the data directories and replaced databases that restores, demotions and upgrade rollbacks kept, including "
            + "writes that are in no backup. With --database, delete only its replaced versions. Does not restore.",
    };
    private static readonly Option<bool> s_abandon = new("--abandon")
    {
        Description =
            "Abandon an unfinished restore and start all members with their previous data. Possible until the restored member is about "
            + "to start. For one database, delete the temporary data.",
    };
    private static readonly Option<bool> s_verify = new("--verify")
    {
        Description =
            "Test the backups: restore a temporary copy on each repository's host, check it, and delete it. The cluster is not affected.",
    };
    private static readonly Option<string?> s_to = new("--to")
    {
        Description =
            "Replace all data of another cluster in this swarm, without affecting this cluster. Specify its artifacts directory, or its "
            + "name if both clusters' artifacts share a parent directory.",
        HelpName = "cluster",
    };
    private static readonly Option<string?> s_toSecrets = new("--to-secrets")
    {
        Description = "Secrets directory of the --to cluster. Default: that cluster's default secrets directory.",
        HelpName = "directory",
    };
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "Confirm with the name of the cluster or database whose data is replaced, instead of a prompt.",
        HelpName = "name",
    };

    private static readonly CommandGuard s_guard = new(
        true,
        InMaintenance.RefusedWhenSeen,
        false,
        "it stops all members, and Patroni would not start them again"
    )
    {
        Operation = OperationKind.Restore,
    };

    public static CommandDefinition Definition { get; } =
        new(
            Name,
            "Restore the cluster from its backups, with point-in-time recovery (PITR). All members stop, and all databases lose "
                + "the writes after the target. The current data directories are renamed and kept. With --database, restore "
                + "one database while the others keep running.",
            RunAsync
        )
        {
            Guard = s_guard,
            LesserGuard = static parsed =>
                parsed.GetValue(s_verify) ? CommandGuard.Reads with { Needs = CurrentImage.OfRepositories }
                : parsed.GetValue(DatabaseRestoreCommand.Database) is not null
                    ? DatabaseRestoreCommand.Guard with
                    {
                        Operation = parsed.GetValue(s_discard) ? null : OperationKind.DatabaseRestore,
                    }
                // The full guard applies to the other cluster.
                : parsed.GetValue(s_to) is not null ? CommandGuard.Reads with { Operation = OperationKind.Restore }
                // An unfinished restore may still need the data that --discard deletes.
                : parsed.GetValue(s_discard) ? s_guard with { Operation = null }
                : null,
            Options =
            [
                .. RestoreTargetOptions.All,
                DatabaseRestoreCommand.Database,
                DatabaseRestoreCommand.As,
                DatabaseRestoreCommand.Replace,
                s_member,
                s_to,
                s_toSecrets,
                s_verify,
                s_discard,
                s_abandon,
                s_confirm,
                GuardOptions.DryRun,
            ],
            Examples =
            [
                "restore --time \"2026-11-30 10:41:59+00\"    restore to a point in time",
                "restore                                    replay all archived WAL, or resume an unfinished restore",
                "restore --abandon                          keep the previous data after an interrupted restore",
                "restore --to orders-copy                   restore into another cluster",
                "restore --verify                           check that the backups can be restored",
                "restore --discard                          delete the previous data",
                "restore --database shop --time \"2026-11-30 10:41:59+00\" --as shop_before    restore a copy of one database",
                "restore --database shop --as shop_before --replace                          swap that copy in",
            ],
        };

    private static async Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        RestoreRequest request = new(parsed.GetValue(s_confirm), Target(parsed), parsed.GetValue(s_member));
        string? database = Database(parsed);
        if (parsed.GetValue(s_verify))
        {
            ExitCode result = await Verification.RunAsync(context, cancel);
            if (result == ExitCode.Success)
                context.Report.Good("verification", "all repositories passed");
            else
                context.Report.Bad("verification", "at least one repository did not pass");
            return result;
        }
        if (parsed.GetValue(s_discard))
        {
            await RestoreDiscard.RunAsync(context, database, request.Confirm, cancel);
            context.Report.Good("discarded", $"the data that previous restores of {database ?? context.Topology.Name} kept");
            context.Report.Json(new { Discarded = true });
            return ExitCode.Success;
        }
        // A command that is meant to resume the restore of one database must not restore the cluster.
        if (request.Target is null && parsed.GetValue(s_to) is null)
            database ??= await DatabaseRestoreCommand.UnfinishedAsync(context, parsed.GetValue(s_abandon) ? null : request.Confirm, cancel);
        if (database is not null)
            return parsed.GetValue(s_abandon)
                ? await DatabaseRestoreCommand.AbandonAsync(context, database, cancel)
                : await DatabaseRestoreCommand.RunAsync(context, parsed, database, request, cancel);

        if (parsed.GetValue(s_to) is not { } to)
            return await RunOnAsync(context, null, cancel);
        using CommandContext other = OtherCluster.Open(context, to, parsed.GetValue(s_toSecrets));
        var work = s_guard.AfterRepair(other, held => RunOnAsync(other, context, held));
        return await ClusterGuard.RunAsync(other, GuardOptions.Read(s_guard, Name, parsed), work, cancel);

        Task<ExitCode> RunOnAsync(CommandContext target, CommandContext? origin, CancellationToken token) =>
            parsed.GetValue(s_abandon)
                ? OperationOutput.RunAsync(
                    target,
                    new AbandonRestoreWorkflow(target, request.Confirm),
                    _ =>
                        (
                            "abandoned",
                            $"{target.Topology.Name} runs with the data that it had before the restore",
                            new { Abandoned = true }
                        ),
                    token
                )
                : OperationOutput.RunAsync(
                    target,
                    new RestoreWorkflow(target, request, origin),
                    o => Result(target.Topology.Name, o.State.Restore),
                    token
                );
    }

    private static (string, string, object) Result(string cluster, UnfinishedRestore done) =>
        (
            "restored",
            $"{cluster} is restored to {done.Target.Text}, from {done.Path.Describe()}",
            new
            {
                Restored = done.Target.Text,
                done.From,
                To = cluster,
                Leader = done.Member,
                done.Path.Backup,
            }
        );

    /// <exception cref="DeployException">Options exclude each other.</exception>
    private static string? Database(ParseResult parsed)
    {
        string? database = parsed.GetValue(DatabaseRestoreCommand.Database);
        bool creates = parsed.GetValue(DatabaseRestoreCommand.As) is not null || parsed.GetValue(DatabaseRestoreCommand.Replace);
        if (creates && database is null)
            throw DeployException.BadUsage("--as and --replace require --database.", "Add --database with the database to restore.");
        if (creates && (parsed.GetValue(s_abandon) || parsed.GetValue(s_discard)))
            throw DeployException.BadUsage(
                "--as and --replace cannot be combined with --abandon or --discard.",
                "Omit --as and --replace."
            );
        if (database is not null && (parsed.GetValue(s_verify) || parsed.GetValue(s_to) is not null))
            throw DeployException.BadUsage("--database cannot be combined with --verify or --to.", "Use only one of these options.");
        return database;
    }

    /// <exception cref="DeployException">More than one target is given, or options exclude each other.</exception>
    private static RestoreTarget? Target(ParseResult parsed)
    {
        RestoreTarget? target = RestoreTargetOptions.Read(parsed);
        int others = (parsed.GetValue(s_verify) ? 1 : 0) + (parsed.GetValue(s_discard) ? 1 : 0);
        bool elsewhere = parsed.GetValue(s_to) is not null;
        if (others > 1 || (others == 1 && (target is not null || elsewhere || parsed.GetValue(s_member) is not null)))
            throw DeployException.BadUsage(
                "--verify and --discard cannot be combined with each other, a target, --member or --to.",
                "Run 'restore --verify' or 'restore --discard' without these options."
            );
        if (parsed.GetValue(s_abandon) && (others > 0 || target is not null || parsed.GetValue(s_member) is not null))
            throw DeployException.BadUsage(
                "--abandon cannot be combined with a target, --member, --verify or --discard.",
                "Run 'restore --abandon' without these options."
            );
        if (parsed.GetValue(s_toSecrets) is not null && !elsewhere)
            throw DeployException.BadUsage("--to-secrets requires --to.", "Add --to, or use --secrets for this cluster.");
        return target;
    }
}
