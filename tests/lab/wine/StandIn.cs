// Stands in for Docker Desktop's pipes, docker.exe and ssh.exe, depending on its file name. ENGINE_PORT leads to a real engine.
using System.Globalization;
using System.IO.Pipes;
using System.Net.Sockets;

switch (Path.GetFileNameWithoutExtension(Environment.ProcessPath))
{
    case "docker":
        await DockerAsync();
        break;
    case "ssh" when args is ["-G", ..]:
        Console.WriteLine("controlmaster false");
        break;
    case "ssh" when args[^1] == "docker system dial-stdio":
        await RelayAsync(Console.OpenStandardInput(), Console.OpenStandardOutput());
        break;
    case "ssh":
        Console.Error.WriteLine("The stand-in runs no other command.");
        return 255;
    default:
        Task[] pipes = [.. args.Select(ServeAsync)];
        File.WriteAllText("listening", "");
        await Task.WhenAll(pipes);
        break;
}
return 0;

// Records the call. Like docker.exe, it needs an engine at a pipe in Docker's spelling.
async Task DockerAsync()
{
    string host = Environment.GetEnvironmentVariable("DOCKER_HOST") ?? "npipe:////./pipe/docker_engine";
    await using NamedPipeClientStream pipe = new(host.Split("npipe:////./pipe/")[1]);
    await pipe.ConnectAsync(10_000);
    pipe.Write("HEAD /_ping HTTP/1.0\r\n\r\n"u8);
    pipe.ReadExactly(new byte[12]);
    if (args is ["build", "--help"])
        return;
    if (args is ["build", ..] && !(File.Exists(args[Array.IndexOf(args, "--file") + 1]) && Directory.Exists(args[^1])))
        throw new FileNotFoundException("The Dockerfile or the context is missing.");
    File.WriteAllText($"{Guid.NewGuid()}.call", $"{host} {string.Join(' ', args)}");
    if (args is ["info", ..])
        Console.WriteLine(Environment.GetEnvironmentVariable("NODE_ID"));
}

static async Task ServeAsync(string name)
{
    while (true)
    {
        NamedPipeServerStream pipe = new(
            name,
            PipeDirection.InOut,
            -1,
            PipeTransmissionMode.Byte,
            PipeOptions.Asynchronous,
            1 << 16,
            1 << 16
        );
        await pipe.WaitForConnectionAsync();
        _ = RelayAsync(pipe, pipe);
    }
}

static async Task RelayAsync(Stream input, Stream output)
{
    await using Stream closed = output;
    using TcpClient engine = new() { NoDelay = true };
    await engine.ConnectAsync("127.0.0.1", int.Parse(Environment.GetEnvironmentVariable("ENGINE_PORT")!, CultureInfo.InvariantCulture));
    await Task.WhenAny(input.CopyToAsync(engine.GetStream()), engine.GetStream().CopyToAsync(output));
}
