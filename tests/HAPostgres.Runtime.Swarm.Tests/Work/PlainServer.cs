using System.Security.Cryptography;

namespace HAPostgres.Cluster.Work;

/// <summary>PostgreSQL with initdb's settings and TLS, in a container of the Patroni image. It also provides the client programs.</summary>
internal sealed class PlainServer : IAsyncDisposable
{
    private const string Container = "plain-server";
    private const int Port = 5432;

    private const string StartScript = """
        set -e
        initdb --no-sync --pgdata=/tmp/data
        cd /tmp/data
        openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=plain -addext "subjectAltName=IP:$1" -keyout server.key -out server.crt
        echo 'hostssl all all samenet scram-sha-256' >>pg_hba.conf
        pg_ctl start --pgdata=. --log=/tmp/log --options="-c ssl=on -c listen_addresses=$1"
        psql --set=ON_ERROR_STOP=1
        """;

    private readonly string _engine;

    private PlainServer(string engine, string address)
    {
        _engine = engine;
        Target = new("the plain server", "Primary", [address], Port, RandomNumberGenerator.GetHexString(32), Path.GetTempFileName());
    }

    public Target Target { get; }

    /// <param name="engine">The engine's address, as in DOCKER_HOST.</param>
    /// <param name="address">An address of the engine's host.</param>
    public static async Task<PlainServer> Start(string engine, string address, string image)
    {
        PlainServer server = new(engine, address);
        try
        {
            await server.Docker(["run", "--detach", "--init", "--network=host", $"--name={Container}", image, "sleep", "infinity"]);
            await server.Docker(
                ["exec", "--interactive", Container, "bash", "-c", StartScript, "bash", address],
                $"CREATE ROLE {Target.Role} LOGIN PASSWORD '{server.Target.Password}'; CREATE DATABASE {Target.Role} OWNER {Target.Role};"
            );
            string certificate = await server.Docker(["exec", Container, "cat", "/tmp/data/server.crt"]);
            await File.WriteAllTextAsync(server.Target.RootCertificate, certificate);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a client program of the image. The last argument is the manual's libpq connection string for the target.</summary>
    /// <returns>The program's output.</returns>
    public async Task<string> RunClient(Target target, params string[] command)
    {
        const string WithCertificate = """cd "$(mktemp --directory)" && cat >ca.crt && exec "$@" """;
        string connection = ConnectionStrings.Libpq(target with { RootCertificate = "ca.crt" });
        return await Docker(
            ["exec", "--interactive", "--env=PGPASSWORD", Container, "bash", "-c", WithCertificate, "bash", .. command, connection],
            await File.ReadAllTextAsync(target.RootCertificate),
            target.PasswordVariable
        );
    }

    public async ValueTask DisposeAsync()
    {
        File.Delete(Target.RootCertificate);
        await Docker(["rm", "--force", "--volumes", Container]);
    }

    private async Task<string> Docker(string[] arguments, string? input = null, Dictionary<string, string>? environment = null) =>
        (await Shell.Run("docker", [$"--host={_engine}", .. arguments], Comparison.Bound, environment, input)).Succeeded().Output.Trim();
}
