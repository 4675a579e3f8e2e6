using System.ComponentModel;
using System.Diagnostics;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Runs programs on the operator's machine. A failure is a <see cref="DeployException"/> with their standard error.</summary>
internal interface ILocalPrograms
{
    /// <returns>The lines of standard output.</returns>
    Task<string[]> RunAsync(ProcessStartInfo program, CancellationToken cancel);

    /// <summary>Streams the output of one program into another.</summary>
    /// <param name="progress">Receives the number of bytes so far.</param>
    Task PipeAsync(ProcessStartInfo source, ProcessStartInfo target, Action<long> progress, CancellationToken cancel);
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

    public async Task PipeAsync(ProcessStartInfo source, ProcessStartInfo target, Action<long> progress, CancellationToken cancel)
    {
        using Running from = new(source),
            to = new(target);
        from.Process.StandardInput.Close();
        Task drained = to.Process.StandardOutput.BaseStream.CopyToAsync(Stream.Null, cancel);
        byte[] buffer = new byte[1 << 16];
        long total = 0;
        try
        {
            await using Stream input = to.Process.StandardInput.BaseStream;
            while (await from.Process.StandardOutput.BaseStream.ReadAsync(buffer, cancel) is > 0 and int count)
            {
                await input.WriteAsync(buffer.AsMemory(0, count), cancel);
                total += count;
                progress(total);
            }
        }
        catch (IOException e)
        {
            // The target's own message explains the broken pipe.
            throw DeployException.Failed(await to.FailureAsync(cancel) ?? e.Message, cause: e);
        }
        await drained;
        if ((await from.FailureAsync(cancel) ?? await to.FailureAsync(cancel)) is { } failure)
            throw DeployException.Failed(failure);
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

        public void Dispose()
        {
            if (!Process.HasExited)
                Process.Kill(entireProcessTree: true);
            Process.Dispose();
        }
    }
}
