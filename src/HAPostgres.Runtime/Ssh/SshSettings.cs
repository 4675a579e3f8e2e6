using System.Diagnostics;

namespace HAPostgres.Runtime.Ssh;

/// <summary>The user's effective SSH configuration for one destination.</summary>
/// <param name="lines">The output of <c>ssh -G</c>.</param>
internal sealed class SshSettings(IEnumerable<string> lines)
{
    /// <summary>Ends the recursion if jump hosts refer to each other.</summary>
    private const int MaxJumps = 5;

    private static readonly string[] s_loginKeys =
    [
        "user",
        "port",
        "identityfile",
        "identitiesonly",
        "identityagent",
        "certificatefile",
        "userknownhostsfile",
        "proxyjump",
    ];

    private readonly ILookup<string, string> _values = lines
        .Select(static line => line.Trim().Split(' ', 2))
        .ToLookup(static pair => pair[0], static pair => pair[^1]);

    /// <summary>Whether a login could become a master whose exit closes the other connections, or which prompts for each one.</summary>
    private bool HasFragileMaster =>
        Value("controlmaster") != "false" && (Value("controlmaster") != "auto" || Value("controlpersist") == "no");

    /// <summary>The options that keep a login and its jump logins from becoming fragile masters. They still use a running master.</summary>
    /// <param name="arguments">The other arguments of ssh.</param>
    public static async Task<string[]> OverridesAsync(IEnumerable<string> arguments, CancellationToken cancel, int jumps = 0)
    {
        SshSettings settings = await ReadAsync(arguments, cancel);
        string[] own = settings.HasFragileMaster ? ["-oControlMaster=no"] : [];
        // OpenSSH for Windows does not multiplex.
        if (
            OperatingSystem.IsWindows()
            || jumps == MaxJumps
            || settings.Value("proxyjump")?.Split(',') is not [.. var earlier, var last]
            || SshHost.TryParse(SshHost.HasScheme(last) ? last : $"ssh://{last}") is not { } jump
        )
            return own;

        // ProxyJump passes no option to its login, so it is replaced with the equivalent ProxyCommand.
        string[] login = earlier is [] ? [.. jump.Login] : [$"-oProxyJump={string.Join(',', earlier)}", .. jump.Login];
        string[] overrides = await OverridesAsync(login, cancel, jumps + 1);
        string words = string.Join(' ', overrides.Concat(login).Select(SshLogin.Quote)).Replace("%", "%%", StringComparison.Ordinal);
        return overrides is [] ? own : [.. own, $"-oProxyCommand=ssh -W '[%h]:%p' {words}"];
    }

    /// <summary>The options that apply the manager's login settings to this destination, except where it has its own.</summary>
    /// <param name="defaults">The settings of a host that the configuration does not mention.</param>
    public string[] Inherit(SshSettings manager, SshSettings defaults) =>
        [
            .. s_loginKeys
                .Where(key => _values[key].SequenceEqual(defaults._values[key]))
                .SelectMany(
                    key => manager._values[key].Except(_values[key]),
                    // These two values are lists.
                    static (key, value) => key is "userknownhostsfile" or "proxyjump" ? $"-o{key}={value}" : $"-o{key}=\"{value}\""
                ),
        ];

    /// <summary>If the configuration is invalid, the result is empty, and the login reports the error.</summary>
    private static async Task<SshSettings> ReadAsync(IEnumerable<string> arguments, CancellationToken cancel)
    {
        ProcessTextOutput ssh = await Process.RunAndCaptureTextAsync(SshLogin.Command(["-G", .. arguments]), cancel);
        return new(ssh.StandardOutput.Split('\n'));
    }

    private string? Value(string key) => _values[key].FirstOrDefault();
}
