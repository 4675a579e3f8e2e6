using System.CommandLine;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cli;

namespace HAPostgres.Runtime.Commands;

internal static class UpCommand
{
    private static readonly Option<string?> s_restore = new("--restore")
    {
        Description =
            "Put the newest data of the backup repositories into the cluster before verify: for one whose hosts are lost. The value is the "
            + "cluster's name, as the confirmation that its data is replaced.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "up",
            "setup, deploy and verify.",
            static async (context, parsed, cancel) =>
            {
                string? restore = parsed.GetValue(s_restore);
                if (restore is not null && restore != context.Topology.Name)
                    throw new DeployException(
                        ExitCode.NotConfirmed,
                        $"--restore {restore} does not name this cluster. Nothing was changed.",
                        $"Write --restore {context.Topology.Name}."
                    );
                // If the restore of a previous 'up --restore' is unfinished, the cluster is already deployed.
                if (await UnfinishedRestore.ReadAsync(context, cancel) is null)
                {
                    await SetupCommand.RunAsync(context, parsed.GetValue(SetupCommand.TakeData) ?? [], cancel);
                    await DeployCommand.RunAsync(context, DeployCommand.Read(parsed), cancel);
                }
                if (restore is not null)
                    await RestoreCommand.RestoreAsync(context, new RestoreRequest { Confirm = restore }, cancel);
                return await VerifyCommand.RunAsync(context, cancel);
            }
        )
        {
            Guard = new(true, InMaintenance.RefusedWhenSeen, false, "Patroni does not start the PostgreSQL of a member that was restarted"),
            LesserGuard = static parsed =>
                parsed.GetValue(s_restore) is null ? null : Definition!.Guard with { DuringRestore = DuringRestore.Allowed },
            NeedsStack = true,
            Options =
            [
                DeployCommand.RemoveMembers,
                DeployCommand.DeleteData,
                DeployCommand.Confirm,
                CommandDefinition.NewSwarm,
                SetupCommand.TakeData,
                s_restore,
            ],
            Examples =
            [
                "up --yes                             all of it, for a first try",
                "up --yes --restore orders            all of it on new hosts, with the data of the backups",
            ],
        };
}
