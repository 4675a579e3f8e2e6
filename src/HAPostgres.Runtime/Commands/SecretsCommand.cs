using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Commands;

/// <summary>Changes passwords, and fetches those of a running cluster.</summary>
internal static class SecretsCommand
{
    private const string Fetch = "fetch";

    private const string Stack = "stack";

    private static readonly Argument<string> s_action = new("action")
    {
        Description =
            $"rotate: change passwords. {Fetch}: copy Swarm secrets into the local secrets directory. "
            + $"{Stack}: print the network and the secret names for an application's stack file.",
    };
    private static readonly Argument<string[]> s_names = new("name")
    {
        Description =
            $"Keys of secrets.names, or roles in the manifest. Default for rotate: all internal passwords. Default for {Fetch}: the "
            + "three secrets that deploy, status and verify need.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<bool> s_rollback = new("--rollback")
    {
        Description =
            "Restore the passwords that the last rotation from this machine replaced. Specify names to restore only those passwords.",
    };

    static SecretsCommand() => s_action.AcceptOnlyFromAmong("rotate", Fetch, Stack);

    public static CommandDefinition Definition { get; } =
        new(
            "secrets",
            "Rotate passwords in PostgreSQL, Swarm secrets and .env, or fetch secrets to this machine. A rotation restarts "
                + "affected services one at a time. Rerun the command to resume an interrupted rotation.",
            static (context, parsed, cancel) =>
                (parsed.GetValue(s_action), parsed.GetValue(s_rollback), parsed.GetValue(s_names) ?? []) switch
                {
                    (Stack, false, []) => ApplicationStack.RunAsync(context, cancel),
                    (Stack, _, _) => throw DeployException.BadUsage(
                        $"'secrets {Stack}' lists the current secrets of all roles.",
                        "Omit the names and --rollback."
                    ),
                    (Fetch, true, _) => throw DeployException.BadUsage(
                        $"--rollback cannot be used with 'secrets {Fetch}'.",
                        "Omit --rollback."
                    ),
                    (Fetch, _, var names) => FetchAsync(context, names, cancel),
                    (_, var rollback, var names) => RotateAsync(
                        context,
                        new PasswordRotation(context, names) { Rollback = rollback },
                        cancel
                    ),
                }
        )
        {
            Guard = new(true, InMaintenance.Refused, false, "Patroni would not start PostgreSQL on a restarted member")
            {
                Operation = OperationKind.Rotation,
            },
            Arguments = [s_action, s_names],
            Options = [s_rollback, GuardOptions.ConfirmLosses, GuardOptions.DryRun],
            // Under the lock no other command changes what is fetched, and 'history' shows who has fetched it.
            LesserGuard = static parsed =>
                parsed.GetValue(s_action) switch
                {
                    Fetch => CommandGuard.Reads with { Locks = true, WorksStopped = true },
                    Stack => CommandGuard.Reads,
                    _ => null,
                },
            PrintsDocument = static parsed => parsed.GetValue(s_action) == Stack,
            Examples =
            [
                "secrets rotate                       rotate all internal passwords",
                "secrets rotate shop                  rotate the password of an application role",
                "ROLE_SHOP_PASSWORD_NEXT_FILE=/dev/stdin hapg secrets rotate shop --yes <new.txt",
                "secrets fetch                        set up another operator's machine",
                "secrets stack | docker stack deploy -c stack.yml -c - shop",
            ],
        };

    public static Task<ExitCode> RotateAsync(CommandContext context, RotationWorkflow rotation, CancellationToken cancel) =>
        OperationOutput.RunAsync(
            context,
            rotation,
            _ =>
                rotation.Changed.Count > 0
                    ? ("rotated", string.Join(", ", rotation.Changed), new { rotation.Changed })
                    : (
                        "secrets",
                        $"{context.Topology.Name} already has the passwords of {context.Topology.StandbyOf?.Cluster}",
                        new { rotation.Changed }
                    ),
            cancel
        );

    private static async Task<ExitCode> FetchAsync(CommandContext context, string[] names, CancellationToken cancel)
    {
        IReadOnlyList<SecretFile> written = await new SecretFetch(context).RunAsync(names, cancel);
        context.Report.Json(new { Changed = written.Select(static s => s.Key) });
        return ExitCode.Success;
    }
}
