using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Docker.DotNet;
using Docker.DotNet.Handler.Abstractions;
using Docker.DotNet.Models;
using Docker.DotNet.NativeHttp;
using HAPostgres.Runtime.Ssh;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Finds the engine in the order of the docker CLI: option, DOCKER_HOST, docker context, default socket.</summary>
internal static class EngineEndpoint
{
    private static readonly ScaledLimit s_requestLimit = ScaledLimit.Docker(TimeSpan.FromSeconds(100));

    private static readonly string[] s_schemes = ["unix", "tcp", "http", "https"];

    private static readonly string[] s_files = ["ca.pem", "cert.pem", "key.pem"];

    private static string Default => OperatingSystem.IsWindows() ? "npipe:////./pipe/docker_engine" : "unix:///var/run/docker.sock";

    /// <param name="registry">Credentials for what the engine asks a registry itself; the client library has no parameter for them.</param>
    public static (IDockerClient Api, string Endpoint) Open(string? host, AuthConfig? registry = null, ScaledLimit.Scale scale = default)
    {
        Dictionary<string, string> headers = registry is null ? [] : new() { ["X-Registry-Auth"] = RegistryCredentials.Header(registry) };
        host ??= Environment.GetEnvironmentVariable("DOCKER_HOST") is { Length: > 0 } variable ? variable : null;
        string? certificates = Environment.GetEnvironmentVariable("DOCKER_TLS_VERIFY") is { Length: > 0 } ? CertificateDirectory() : null;
        if (host is null && EngineContext.Current() is { } context)
            (host, certificates) = (context.Host, context.Certificates);
        host ??= Default;

        if (PipeAddress.TryParse(host) is { } pipe)
            return OperatingSystem.IsWindows()
                ? (Builder(headers, scale).WithEndpoint(pipe.ForClient).Build(), pipe.ForDocker)
                : throw DeployException.BadUsage(
                    $"'{host}' is a named pipe, which is only supported on Windows.",
                    "Use --host unix:///var/run/docker.sock or --host tcp://manager:2376."
                );
        if (SshHost.HasScheme(host))
            return (OverSsh(SshHost.Parse(host) with { Scale = scale }, headers), host);
        if (!Uri.TryCreate(host, UriKind.Absolute, out Uri? uri) || !s_schemes.Contains(uri.Scheme))
            throw DeployException.BadUsage(
                $"'{host}' is not a valid Docker Engine address.",
                $"Use --host ssh://user@manager, --host {Default} or --host tcp://manager:2376."
            );

        DockerClientBuilder builder = Builder(headers, scale).WithEndpoint(uri);
        if (uri.Scheme == "tcp" && certificates is not null)
            return (
                builder
                    .WithAuthProvider(new ClientCertificate(Complete(certificates)))
                    .WithTransportOptions(new TlsTransport(), new NativeHttpTransportOptions())
                    .Build(),
                host
            );
        return (builder.Build(), host);
    }

    internal static DockerClient OverSsh(SshHost host, Dictionary<string, string> headers) =>
        Builder(headers, host.Scale).WithEndpoint(SshTransport.Endpoint).WithTransportOptions(new SshTransport(), host).Build();

    private static DockerClientBuilder Builder(Dictionary<string, string> headers, ScaledLimit.Scale scale) =>
        new DockerClientBuilder().WithHeaders(headers).WithTimeout(scale.Of(s_requestLimit));

    private static string CertificateDirectory() =>
        Environment.GetEnvironmentVariable("DOCKER_CERT_PATH") is { Length: > 0 } path
            ? path
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".docker");

    private static string Complete(string directory) =>
        s_files.FirstOrDefault(f => !File.Exists(Path.Combine(directory, f))) is { } missing
            ? throw DeployException.BadUsage(
                $"{Path.Combine(directory, missing)} is missing. It is required for TLS connections to Docker Engine.",
                "Set DOCKER_CERT_PATH to a directory that contains ca.pem, cert.pem and key.pem, or unset DOCKER_TLS_VERIFY."
            )
            : directory;

    /// <summary>The docker CLI's TLS files: ca.pem, cert.pem and key.pem in DOCKER_CERT_PATH.</summary>
    private sealed class ClientCertificate(string directory) : IAuthProvider
    {
        public bool TlsEnabled => true;

        public HttpMessageHandler ConfigureHandler(HttpMessageHandler handler)
        {
            if (handler is not SocketsHttpHandler sockets)
                throw DeployException.BadUsage("TLS connections to Docker Engine require a tcp:// address.");
            X509ChainPolicy policy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            try
            {
                policy.CustomTrustStore.ImportFromPemFile(Path.Combine(directory, "ca.pem"));
                using var pem = X509Certificate2.CreateFromPemFile(Path.Combine(directory, "cert.pem"), Path.Combine(directory, "key.pem"));
                // TLS on Windows cannot use a key that exists only in memory. A PKCS #12 import stores the key until it is disposed.
                X509Certificate2 client = X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), password: null);
                AppDomain.CurrentDomain.ProcessExit += (_, _) => client.Dispose();
                sockets.SslOptions = new SslClientAuthenticationOptions { ClientCertificates = [client], CertificateChainPolicy = policy };
                return sockets;
            }
            catch (Exception e) when (e is System.Security.Cryptography.CryptographicException or UnauthorizedAccessException)
            {
                throw DeployException.BadUsage(
                    $"The Docker TLS certificates in {directory} cannot be read: {e.Message}",
                    "Check that ca.pem, cert.pem and key.pem are readable PEM files, and that the key matches the certificate."
                );
            }
        }
    }
}
