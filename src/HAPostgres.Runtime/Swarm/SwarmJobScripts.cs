namespace HAPostgres.Runtime.Swarm;

/// <summary>The scripts that one-shot services run, kept as files of their own so that shellcheck reads them.</summary>
internal static class SwarmJobScripts
{
    /// <summary>A script that talks to the engine of its host: the variable socket is set before it begins.</summary>
    public static string ReadForHost(string name) => Read("find-socket.sh") + Read(name);

    /// <summary>A script that asks PostgreSQL as the superuser.</summary>
    public static string ReadForSuperuser(string name) =>
        Read("log-in.sh")
        + (name.EndsWith(".py", StringComparison.Ordinal) ? $"python3 - <<'END OF {name}'\n{Read(name)}\nEND OF {name}\n" : Read(name));

    /// <summary>A script that asks Patroni's REST API.</summary>
    public static string ReadForPatroni(string name) => Read("rest-api.sh") + Read(name);

    /// <summary>A script that finds other files of the program in its /tmp.</summary>
    public static string ReadWith(string name, params IEnumerable<string> files) =>
        string.Concat(files.Select(static f => $"cat >/tmp/{f} <<'END OF {f}'\n{Read(f)}\nEND OF {f}\n")) + Read(name);

    public static string Read(string name) => EmbeddedFile.Read(name).ReplaceLineEndings("\n");
}
