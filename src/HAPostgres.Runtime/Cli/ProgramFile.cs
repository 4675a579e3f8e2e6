using System.Reflection;

namespace HAPostgres.Runtime.Cli;

internal static class ProgramFile
{
    /// <summary>The path of the program's assembly, or of its executable if it was published as a single file.</summary>
    /// <remarks>Since .NET 11, the first command-line argument names the launcher, which may not find .NET outside dotnet run.</remarks>
    public static string Path { get; } =
        Assembly.GetEntryAssembly()?.Location is { Length: > 0 } assembly
            ? assembly
            : Environment.ProcessPath ?? Environment.GetCommandLineArgs()[0];
}
