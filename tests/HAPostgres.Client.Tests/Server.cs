using System.Diagnostics;

namespace HAPostgres.Client;

/// <summary>A real PostgreSQL server of Debian's package, on loopback, whose commits wait for a replica once there is one.</summary>
internal sealed class Server(string folder, int port) : IDisposable
{
    private static readonly string s_programs = Path.Combine(
        Directory.GetDirectories("/usr/lib/postgresql").OrderBy(static d => int.Parse(Path.GetFileName(d))).Last(),
        "bin"
    );

    private string Data => Path.Combine(folder, $"{port}");

    public int Port => port;

    /// <summary>The directory of the Unix socket.</summary>
    public string Folder => folder;

    private int Postmaster => int.Parse(File.ReadLines(Path.Combine(Data, "postmaster.pid")).First());

    /// <param name="settings">Further lines for postgresql.conf.</param>
    public void Make(string settings = "")
    {
        Run("initdb", "--pgdata", Data, "--auth=trust", "--username=postgres", "--no-sync");
        File.AppendAllText(
            Path.Combine(Data, "postgresql.conf"),
            $"""
            listen_addresses = '127.0.0.1'
            unix_socket_directories = '{folder}'
            wal_keep_size = 1GB
            wal_retrieve_retry_interval = 100ms
            fsync = off
            lc_messages = 'C'
            max_connections = 200
            wal_receiver_status_interval = 1s
            {settings}

            """
        );
        Start();
    }

    public void Start() => Run("pg_ctl", "--pgdata", Data, "--wait", "--log", $"{Data}.log", "--options", $"-p {port}", "start");

    /// <summary>Copies the leader, and has its commits wait for this server.</summary>
    public void Follow(Server leader)
    {
        leader.Sql("ALTER SYSTEM SET synchronous_standby_names = ''");
        leader.Sql("SELECT pg_reload_conf()");
        if (Directory.Exists(Data))
            Directory.Delete(Data, recursive: true);
        Run(
            "pg_basebackup",
            "--pgdata",
            Data,
            "--write-recovery-conf",
            "--checkpoint=fast",
            "--no-sync",
            "--username=postgres",
            "--host=127.0.0.1",
            $"--port={leader.Port}"
        );
        Start();
        leader.Sql("ALTER SYSTEM SET synchronous_standby_names = '*'");
        leader.Sql("SELECT pg_reload_conf()");
        leader.WaitForReplica();
    }

    /// <summary>Waits until commits are synchronous and the replica has replayed all earlier ones.</summary>
    public void WaitForReplica()
    {
        Until("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'", "1");
        // Commits wait for a replica only after the checkpointer has read synchronous_standby_names.
        string position = Sql("CHECKPOINT; SELECT pg_current_wal_flush_lsn()");
        Until($"SELECT count(*) FROM pg_stat_replication WHERE replay_lsn >= '{position}'", "1");
    }

    /// <summary>How often the server has completed a startup, a promotion or a crash recovery.</summary>
    public int Startups() =>
        File.ReadLines($"{Data}.log").Count(static line => line.EndsWith("is ready to accept connections", StringComparison.Ordinal));

    public void Promote() => Run("pg_ctl", "--pgdata", Data, "--wait", "promote");

    /// <summary>Each backend sends a warning, together with the results that it has buffered.</summary>
    public void StopImmediately() => Run("pg_ctl", "--pgdata", Data, "--wait", "--mode=immediate", "stop");

    /// <summary>Ends all of its processes at once.</summary>
    public void Kill()
    {
        int postmaster = Postmaster;
        // Stopped first: a backend that it starts after the list was made would live on.
        Run("bash", "-c", $"kill -STOP {postmaster} && kill -KILL {postmaster} $(pgrep -P {postmaster})");
        while (Directory.Exists($"/proc/{postmaster}"))
            Thread.Sleep(10);
    }

    public string Sql(string statement, string database = "postgres") =>
        Run("psql", "-XAtq", $"--dbname={database}", $"--host={folder}", $"--port={port}", "--username=postgres", "--command", statement);

    public void Until(string question, string answer, string database = "postgres")
    {
        for (var since = Stopwatch.StartNew(); Sql(question, database) != answer; Thread.Sleep(50))
        {
            if (since.Elapsed > TimeSpan.FromMinutes(1))
                throw new TimeoutException($"{question} is {Sql(question, database)}, not {answer}");
        }
    }

    private static string Run(string program, params string[] arguments)
    {
        string path = Path.Combine(s_programs, program);
        string[] command = [File.Exists(path) ? path : program, .. arguments];
        // PostgreSQL refuses to run as root.
        if (Environment.UserName == "root")
            command = ["runuser", "--user", "postgres", "--", .. command];
        ProcessStartInfo start = new(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        using Process process = Process.Start(start)!;
        Task<string> error = process.StandardError.ReadToEndAsync();
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0
            ? output.Trim()
            : throw new InvalidOperationException(
                $"{program} exited with code {process.ExitCode}: {error.Result}{output}\n{string.Join(' ', command)}"
            );
    }

    public void Dispose()
    {
        if (File.Exists(Path.Combine(Data, "postmaster.pid")))
            Kill();
    }
}
