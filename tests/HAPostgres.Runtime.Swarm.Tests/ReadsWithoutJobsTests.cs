using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Xunit;

namespace HAPostgres.Cluster;

[Collection(OnDeployedCluster.Name)]
public sealed class ReadsWithoutJobsTests(DeployedCluster cluster) : IDisposable
{
    private readonly string _certificates = TlsEngine.WriteCertificates(Directory.CreateTempSubdirectory("hapostgres-tls-").FullName);

    private string Engine => cluster.Swarm.Lab.EngineOf("node1");

    public void Dispose() => Directory.Delete(_certificates, recursive: true);

    [Fact]
    public async Task Status_is_complete_without_a_job()
    {
        JsonElement status = JsonElement.Parse(await RunAsync(ExampleSwarm.Environment(Engine), "status", "--json"));
        Assert.Empty(status.GetProperty("gaps").EnumerateArray());
        Assert.NotEmpty(status.GetProperty("certificates").EnumerateArray());
        Assert.Equal(0, status.GetProperty("backups")[0].GetProperty("missingWal").GetInt32());
        Assert.Equal(status.GetProperty("tasks").GetArrayLength(), status.GetProperty("use").GetArrayLength());
    }

    [LongFact]
    public async Task Plan_needs_no_job_over_TLS()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        _ = RelayAsync(listener);
        Dictionary<string, string> environment = ExampleSwarm.Environment($"tcp://{listener.LocalEndpoint}");
        (environment["DOCKER_TLS_VERIFY"], environment["DOCKER_CERT_PATH"]) = ("1", _certificates);
        Assert.Contains("no changes", await RunAsync(environment, "plan"), StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Waits for a run without jobs, because a service that has just started has not recorded its facts yet.</summary>
    private async Task<string> RunAsync(Dictionary<string, string> environment, params string[] arguments)
    {
        string output = "";
        await LabCluster.Until(async () => await JobCount.DuringAsync(cluster.Swarm.Lab, OnceAsync) == 0, "every run started a job");
        return output;

        async Task OnceAsync() =>
            output = (await Shell.Run("dotnet", [ExampleSwarm.Program, .. arguments], TimeSpan.FromMinutes(3), environment))
                .Succeeded()
                .Output;
    }

    private async Task RelayAsync(TcpListener listener)
    {
        using TcpClient client = await listener.AcceptTcpClientAsync();
        _ = RelayAsync(listener);
        using var certificate = X509Certificate2.CreateFromPemFile($"{_certificates}/cert.pem", $"{_certificates}/key.pem");
        await using SslStream encrypted = new(client.GetStream(), false, (_, presented, _, _) =>
            presented?.GetCertHashString() == certificate.Thumbprint
        );
        await encrypted.AuthenticateAsServerAsync(certificate, clientCertificateRequired: true, checkCertificateRevocation: false);
        using Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(new Uri(Engine).AbsolutePath));
        await using NetworkStream engine = new(socket);
        await Task.WhenAny(encrypted.CopyToAsync(engine), engine.CopyToAsync(encrypted));
    }
}
