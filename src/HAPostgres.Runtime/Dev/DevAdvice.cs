using System.Text.RegularExpressions;

namespace HAPostgres.Runtime.Dev;

/// <summary>Replaces the commands that shared messages recommend, because without <c>dev</c> they operate on production.</summary>
internal static partial class DevAdvice
{
    public static string Translate(string message) =>
        Command()
            .Replace(message, static m => m.Groups["name"].Success ? m.Value
                : m.Groups["shared"].Success ? $"'dev {m.Value[1..]}"
                : m.Value is "'deploy'" or "'up'" or "'setup'" or "'plan'" or "'start'" ? "'dev up'"
                : "'dev down' and 'dev up'");

    [GeneratedRegex(
        "(?<name>(manifest|service|database|role|member|host|cluster) )?"
            + "'((?<shared>status|psql|switchover|drill|restart|logs|doctor)"
            + "|deploy|up|setup|plan|start|remove|reinit|failover|resume|secrets|certs)( [^']*)?'",
        RegexOptions.NonBacktracking
    )]
    private static partial Regex Command();
}
