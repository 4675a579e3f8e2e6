using System.ComponentModel;
using System.Diagnostics;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Runs programs on the operator's machine. A failure is a <see cref="DeployException"/> with their standard error.</summary>
internal interface ILocalPrograms
{
    /// <returns>The lines of standard output.</returns>
    Task<string[]> RunAsync(ProcessStartInfo program, CancellationToken cancel);

    /// <param name="read">Receives standard output, and may block.</param>
    Task ReadAsync(ProcessStartInfo program, Action<Stream> read, CancellationToken cancel);

    /// <param name="write">Receives standard input, and may block.</param>
    Task WriteAsync(ProcessStartInfo program, Action<Stream> write, CancellationToken cancel);
}

internal sealed class LocalPrograms : ILocalPrograms
{
    public async Task<string[]> RunAsync(ProcessStartInfo program, CancellationToken cancel)
    {
        using Running running = new(program);
        running.Process.StandardInput.Close();
        string output = await running.Process.StandardOutput.ReadToEndAsync(cancel);
        return await running.FailureAsync(cancel) is { } failure
            ? throw DeployException.Failed(failure)
            : output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }

    public Task ReadAsync(ProcessStartInfo program, Action<Stream> read, CancellationToken cancel) =>
        StreamAsync(program, process => read(process.StandardOutput.BaseStream), cancel);

    public Task WriteAsync(ProcessStartInfo program, Action<Stream> write, CancellationToken cancel) =>
        StreamAsync(program, process => write(process.StandardInput.BaseStream), cancel);

    private static async Task StreamAsync(ProcessStartInfo program, Action<Process> transfer, CancellationToken cancel)
    {
        using Running running = new(program);
        // A blocked read or write returns when the program exits.
        await using CancellationTokenRegistration stop = cancel.Register(running.Stop);
        IOException? broken = null;
        try
        {
            await using Stream input = running.Process.StandardInput.BaseStream;
            await Task.Factory.StartNew(() => transfer(running.Process), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        catch (IOException e)
        {
            broken = e;
        }
        await running.Process.StandardOutput.BaseStream.CopyToAsync(Stream.Null, cancel);
        // The program's own message explains a broken pipe or a truncated stream.
        string? failure = await running.FailureAsync(cancel) ?? broken?.Message;
        cancel.ThrowIfCancellationRequested();
        if (failure is not null)
            throw DeployException.Failed(failure, cause: broken);
    }

    private sealed class Running : IDisposable
    {
        private readonly Task<string> _errors;

        public Running(ProcessStartInfo program)
        {
            program.RedirectStandardInput = program.RedirectStandardOutput = program.RedirectStandardError = true;
            try
            {
                Process = Process.Start(program)!;
            }
            catch (Win32Exception e)
            {
                throw DeployException.Failed($"'{program.FileName}' is not installed on this machine or cannot be started", cause: e);
            }
            _errors = Process.StandardError.ReadToEndAsync();
        }

        public Process Process { get; }

        /// <returns>Null if the program succeeded.</returns>
        public async Task<string?> FailureAsync(CancellationToken cancel)
        {
            await Process.WaitForExitAsync(cancel);
            if (Process.ExitCode == 0)
                return null;
            string errors = (await _errors.WaitAsync(cancel)).ReplaceLineEndings("\n").Trim();
            return errors.Length > 0 ? errors : $"{Process.StartInfo.FileName} exited with code {Process.ExitCode}";
        }

        public void Stop()
        {
            if (!Process.HasExited)
                Process.Kill(entireProcessTree: true);
        }

        public void Dispose()
        {
            Stop();
            Process.Dispose();
        }
    }
}
