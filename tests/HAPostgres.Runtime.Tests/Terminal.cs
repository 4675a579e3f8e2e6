using Spectre.Console;
using Spectre.Console.Rendering;

namespace HAPostgres.Runtime.Tests;

/// <summary>A console on which each answer is typed, followed by Enter. A further prompt throws.</summary>
internal sealed class Terminal(IAnsiConsole output, params string[] answers) : IAnsiConsole, IAnsiConsoleInput
{
    private readonly Queue<ConsoleKeyInfo> _keys = new(
        answers
            .SelectMany(static a => $"{a}\r")
            .Select(static c => new ConsoleKeyInfo(c, c == '\r' ? ConsoleKey.Enter : ConsoleKey.None, false, false, false))
    );

    public Profile Profile => output.Profile;
    public IAnsiConsoleCursor Cursor => output.Cursor;
    public IAnsiConsoleInput Input => this;
    public IExclusivityMode ExclusivityMode => output.ExclusivityMode;
    public RenderPipeline Pipeline => output.Pipeline;

    public void Clear(bool home) => output.Clear(home);

    public void Write(IRenderable renderable) => output.Write(renderable);

    public void WriteAnsi(Action<AnsiWriter> action) => output.WriteAnsi(action);

    public bool IsKeyAvailable() => _keys.Count > 0;

    public ConsoleKeyInfo? ReadKey(bool intercept) => _keys.Dequeue();

    public Task<ConsoleKeyInfo?> ReadKeyAsync(bool intercept, CancellationToken cancellationToken) => Task.FromResult(ReadKey(intercept));
}
