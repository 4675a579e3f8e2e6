using Docker.DotNet.Handler.Abstractions;
using Docker.DotNet.NativeHttp;
using HAPostgres.Runtime.Ssh;
using Microsoft.Extensions.Logging;

namespace HAPostgres.Runtime.Swarm;

/// <summary>The client library's native HTTP transport, with a <see cref="DuplexStream"/> for attached processes.</summary>
internal sealed class TlsTransport : IDockerHandlerFactory<NativeHttpTransportOptions>
{
    public ResolvedTransport CreateHandler(
        NativeHttpTransportOptions transportOptions,
        ResolvedClientOptions clientOptions,
        ILogger logger
    ) => DockerHandlerFactory.Instance.CreateHandler(transportOptions, clientOptions, logger);

    public ResolvedTransport CreateHandler(ResolvedClientOptions clientOptions, ILogger logger) =>
        CreateHandler(new(), clientOptions, logger);

    public Task<WriteClosableStream> HijackStreamAsync(HttpContent content) => DuplexStream.OfAsync(content);
}
