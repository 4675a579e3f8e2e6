using HAPostgres.Runtime.Cli;

namespace HAPostgres.Runtime.Commands;

internal static class ResumeCommand
{
    public static CommandDefinition Definition { get; } =
        new("resume", "Disable Patroni's maintenance mode.", static (context, _, cancel) =>
            PauseCommand.SetAsync(context, paused: false, cancel)
        )
        {
            Guard = new(true, InMaintenance.Allowed, false, "it disables maintenance mode")
            {
                WhileUnfinished = WhileUnfinished.IfInMaintenance,
            },
            Examples = ["resume                               enable automatic failover again"],
        };
}
