using System.Globalization;
using System.Text.RegularExpressions;

namespace HAPostgres.Runtime.Ssh;

/// <summary>The address of a Docker Engine that is reached over SSH: <c>ssh://[user@]host[:port][/socket]</c>.</summary>
/// <param name="Login">The arguments of ssh that select the user, port and host.</param>
/// <param name="Command">The remote command that connects its standard streams to the engine.</param>
internal sealed partial record SshHost(string Address, IReadOnlyList<string> Login, string Command)
{
    /// <summary><c>[user@]host[:port]</c>, as <c>ssh -J</c> takes it.</summary>
    public string Authority => Address.Split('/')[2];

    /// <summary>The path of the engine's socket; empty for the default.</summary>
    public string Socket => Syntax().Match(Address).Groups["socket"].Value;

    /// <summary>Scales the time limits of a connection.</summary>
    public ScaledLimit.Scale Scale { get; init; }

    public static bool HasScheme(string address) => address.StartsWith("ssh:", StringComparison.OrdinalIgnoreCase);

    /// <exception cref="DeployException">The address is not valid.</exception>
    public static SshHost Parse(string address)
    {
        // The part before the @ may contain a password.
        string shown = address.LastIndexOf('@') is >= 0 and var at ? $"ssh://…{address[at..]}" : address;
        return TryParse(address)
            ?? throw DeployException.BadUsage(
                $"'{shown}' is not a valid SSH address.",
                "Use ssh://[user@]host[:port][/socket], without a password. Put other SSH settings in ~/.ssh/config."
            );
    }

    public static SshHost? TryParse(string address)
    {
        Match match = Syntax().Match(address);
        string Part(string name) => match.Groups[name].Value;
        string[] Option(string option, string name) => Part(name).Length == 0 ? [] : [option, Part(name)];
        if (!match.Success || (Part("port").Length > 0 && !ushort.TryParse(Part("port"), CultureInfo.InvariantCulture, out _)))
            return null;
        return new SshHost(
            address,
            [.. Option("-l", "user"), .. Option("-p", "port"), "--", Part("host")],
            Part("socket").Length == 0 ? "docker system dial-stdio" : $"docker --host unix://{Part("socket")} system dial-stdio"
        );
    }

    /// <summary>Explains why no connection was established.</summary>
    /// <param name="reason">The error output of ssh and of the remote command.</param>
    public DeployException Failure(string reason, int? exitCode = null)
    {
        string ssh = $"ssh {string.Join(' ', Login.Where(static a => a != "--"))}";
        bool Mentions(string text) => reason.Contains(text, StringComparison.OrdinalIgnoreCase);
        // ssh exits with 255 for its own errors, and otherwise with the code of the remote command.
        string remedy = exitCode switch
        {
            255 when Mentions("Host key verification failed") =>
                $"The host key is unknown or has changed. Run '{ssh}' and verify the fingerprint before you update ~/.ssh/known_hosts.",
            255 when Mentions("Permission denied (") || Mentions("authentication failures") =>
                $"Check the user name, and load an authorized key with ssh-add. '{ssh}' must log in without a prompt.",
            255 or null => $"Check the address, the firewall and the host's SSH server with '{ssh}'.",
            127 when Mentions("exec: ssh") => "Install the OpenSSH client on this machine.",
            127 => $"Install Docker Engine and the Docker CLI on the host. '{ssh} docker version' must succeed.",
            _ when Mentions("permission denied") => "Add the user to the docker group on the host: sudo usermod -aG docker USER.",
            _ => $"Check that Docker Engine is running on the host. '{ssh} docker version' must succeed.",
        };
        return new DeployException(ExitCode.EngineUnreachable, $"Could not connect to Docker Engine at {Address}: {reason}.", remedy);
    }

    // No part can begin with a hyphen or contain shell syntax: ssh passes them to ProxyCommand and to the remote shell.
    [GeneratedRegex(
        @"\A(?i:ssh)://((?<user>\w[\w.@-]*)@)?((?<host>\w[\w.-]*)|\[(?<host>[0-9a-fA-F:.]+)\])(:(?<port>[1-9][0-9]*))?"
            + @"(/|(?<socket>/[\w./-]+))?\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex Syntax();
}
