using HAPostgres.Client;

namespace HAPostgres.Build;

/// <summary>A PostgreSQL server on loopback with the database "shop", as on a developer's machine.</summary>
internal sealed class LocalPostgres : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hapostgres-").FullName;
    private readonly Server _server;

    public LocalPostgres()
    {
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_folder, (UnixFileMode)0b111_111_111);
        _server = new(_folder, TestPorts.Reserve());
        _server.Make();
        _server.Sql("CREATE ROLE shop LOGIN");
        _server.Sql("CREATE DATABASE shop OWNER shop");
    }

    public int Port => _server.Port;

    /// <summary>Lists the given hosts first, and then this server under two names.</summary>
    public string ConnectionString(params string[] hosts) =>
        $"Host={string.Join(',', [.. hosts, $"127.0.0.1:{Port}", $"localhost:{Port}"])};Database=shop;Username=shop";

    public string Sql(string statement) => _server.Sql(statement, "shop");

    public void Dispose()
    {
        _server.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
