using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using HAPostgres.Runtime.Ssh;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Runs programs on the operator's machine. A failure is a <see cref="DeployException"/> with their last output.</summary>
internal interface ILocalPrograms
{
    /// <returns>The lines of standard output.</returns>
    Task<string[]> RunAsync(ProcessStartInfo program, CancellationToken cancel);

    /// <param name="read">Receives standard output, and may block.</param>
    Task ReadAsync(ProcessStartInfo program, Action<Stream> read, CancellationToken cancel);

    /// <param name="write">Receives standard input, and may block.</param>
    /// <returns>The lines of standard output.</returns>
    Task<string[]> WriteAsync(ProcessStartInfo program, Action<Stream> write, CancellationToken cancel);
}

/// <summary>All SSH logins go through <see cref="SshLogin"/>, including those for a docker command with an ssh:// address.</summary>
/// <param name="scale">See <see cref="SwarmClient.Scale"/>.</param>
internal sealed class LocalPrograms(ScaledLimit.Scale scale = default) : ILocalPrograms
{
    public const string DockerHost = "DOCKER_HOST";

    private const int ErrorLines = 20;

    public Task<string[]> RunAsync(ProcessStartInfo program, CancellationToken cancel) => RunAsync(program, transfer: null, cancel);

    public Task ReadAsync(ProcessStartInfo program, Action<Stream> read, CancellationToken cancel) =>
        RunAsync(program, process => read(process.StandardOutput.BaseStream), cancel, binary: true);

    public Task<string[]> WriteAsync(ProcessStartInfo program, Action<Stream> write, CancellationToken cancel) =>
        RunAsync(program, process => write(process.StandardInput.BaseStream), cancel);

    /// <param name="binary">Whether to discard the output that <paramref name="transfer"/> does not read.</param>
    private async Task<string[]> RunAsync(
        ProcessStartInfo program,
        Action<Process>? transfer,
        CancellationToken cancel,
        bool binary = false
    )
    {
        await using SshRelay? relay = RelayFor(program);
        using Process process = await StartAsync(program, hasInput: transfer is not null && !binary, cancel);
        try
        {
            // A blocked read or write returns when the program exits.
            await using CancellationTokenRegistration stop = cancel.Register(Stop);
            Task<string> errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
            IOException? broken = await TransferAsync(process, transfer, cancel);
            if (binary)
                await process.StandardOutput.BaseStream.CopyToAsync(Stream.Null, cancel);
            string[] output = Lines(await process.StandardOutput.ReadToEndAsync(cancel));
            await process.WaitForExitAsync(cancel);
            cancel.ThrowIfCancellationRequested();
            if (process.ExitCode == 0)
                return broken is null ? output : throw DeployException.Failed(broken.Message, cause: broken);

            // The program's own message explains a broken pipe or a truncated stream. Builds print their errors to either stream.
            output = [.. output, .. Lines(await errors.WaitAsync(cancel))];
            IEnumerable<string> message = output
                .TakeLast(ErrorLines)
                .DefaultIfEmpty($"{program.FileName} exited with code {process.ExitCode}");
            throw new DeployException(ExitCode.Failed, relay?.Failure ?? string.Join('\n', message), cause: broken) { Output = output };
        }
        finally
        {
            Stop();
        }

        // The child of ssh may be the jump connection of a persistent master.
        void Stop()
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: !IsLogin(program));
        }
    }

    private static bool IsLogin(ProcessStartInfo program) => program is { FileName: "ssh", ArgumentList: not ["-G", ..] };

    private SshRelay? RelayFor(ProcessStartInfo program)
    {
        if (
            program.FileName != "docker"
            || !program.Environment.TryGetValue(DockerHost, out string? host)
            || !SshHost.HasScheme(host ?? "")
        )
            return null;
        SshRelay relay = new(SshHost.Parse(host!) with { Scale = scale });
        program.Environment[DockerHost] = relay.Address;
        return relay;
    }

    private static async Task<Process> StartAsync(ProcessStartInfo program, bool hasInput, CancellationToken cancel)
    {
        program.RedirectStandardInput = program.RedirectStandardOutput = program.RedirectStandardError = true;
        program.StandardOutputEncoding = program.StandardErrorEncoding = Encoding.UTF8;
        try
        {
            return IsLogin(program) ? await SshLogin.RunAsync([.. program.ArgumentList], hasInput, cancel) : Process.Start(program)!;
        }
        catch (Win32Exception e)
        {
            throw DeployException.Failed($"'{program.FileName}' is not installed on this machine or cannot be started", cause: e);
        }
    }

    private static async Task<IOException?> TransferAsync(Process process, Action<Process>? transfer, CancellationToken cancel)
    {
        try
        {
            await using Stream input = process.StandardInput.BaseStream;
            await Task.Factory.StartNew(() => transfer?.Invoke(process), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            return null;
        }
        catch (IOException e)
        {
            return e;
        }
    }

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
