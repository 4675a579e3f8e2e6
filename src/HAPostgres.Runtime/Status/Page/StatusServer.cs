using System.Net;
using System.Security.Cryptography;
using System.Text;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Status.Page;

/// <summary>
/// The page, its drawing and its events, for browsers on this machine. The listener itself refuses every other name of a host than those it
/// was given, so that no site can reach it by a name that it made point here.
/// </summary>
/// <remarks>
/// HttpListener is part of .NET's runtime. ASP.NET Core is a framework of its own: a reference would make every program that is compiled
/// for a cluster need it where it runs.
/// </remarks>
internal sealed class StatusServer : IDisposable
{
    /// <summary>In the page, where the value of this one answer stands.</summary>
    private const string NonceMark = "@NONCE@";

    private static readonly string s_page = EmbeddedFile.Read("page.html");

    private readonly HttpListener _listener = new();
    private readonly IPageSource _source;
    private readonly Reporter _report;

    /// <param name="port">Of the loopback interface.</param>
    /// <exception cref="DeployException">The port is taken, or not this user's to take.</exception>
    public StatusServer(IPageSource source, Reporter report, int port)
    {
        (_source, _report) = (source, report);
        Address = $"http://localhost:{port}/";
        _listener.Prefixes.Add(Address);
        // Windows gives other names than localhost to administrators only.
        if (!OperatingSystem.IsWindows())
            _listener.Prefixes.Add($"http://127.0.0.1:{port}/");
        try
        {
            _listener.Start();
        }
        catch (HttpListenerException e)
        {
            throw DeployException.PreconditionMissing(
                $"Could not serve the status page on port {port}: {e.Message.TrimEnd('.')}.",
                "Choose another port with --port, or stop the process that uses this port."
            );
        }
    }

    public string Address { get; }

    /// <summary>Answers until it is cancelled, which ends all connections.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            // Do not close the listener to end the wait. If GetContextAsync starts while the listener closes, it may never complete.
            while (true)
                _ = AnswerAsync(await _listener.GetContextAsync().WaitAsync(cancel), cancel);
        }
        finally
        {
            _listener.Abort();
        }
    }

    public void Dispose() => _listener.Close();

    private async Task AnswerAsync(HttpListenerContext request, CancellationToken cancel)
    {
        using HttpListenerResponse response = request.Response;
        try
        {
            response.Headers["Cache-Control"] = "no-store";
            response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
            response.Headers["Referrer-Policy"] = "no-referrer";
            response.Headers["X-Content-Type-Options"] = "nosniff";
            if (request.Request.HttpMethod != "GET")
            {
                response.StatusCode = (int)HttpStatusCode.MethodNotAllowed;
                response.Headers["Allow"] = "GET";
                return;
            }
            switch (request.Request.Url?.AbsolutePath)
            {
                case "/":
                    string nonce = Convert.ToHexString(RandomNumberGenerator.GetBytes(16));
                    await WriteAsync(
                        response,
                        "text/html; charset=utf-8",
                        $"default-src 'none'; script-src 'nonce-{nonce}'; style-src 'nonce-{nonce}'; img-src 'self' data:; connect-src "
                            + "'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
                        s_page.Replace(NonceMark, nonce, StringComparison.Ordinal),
                        cancel
                    );
                    break;
                case "/topology.svg":
                    await WriteAsync(
                        response,
                        "image/svg+xml",
                        "default-src 'none'; style-src 'unsafe-inline'",
                        _source.Drawing(stacked: request.Request.QueryString["stacked"] is not null),
                        cancel
                    );
                    break;
                case "/events":
                    await StreamAsync(response, cancel);
                    break;
                default:
                    response.StatusCode = (int)HttpStatusCode.NotFound;
                    break;
            }
        }
        catch (Exception e) when (e is HttpListenerException or IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The browser is gone, or the program ends.
            response.Abort();
        }
#pragma warning disable CA1031 // Nobody awaits an answer: what is wrong with one is said, and the others go on.
        catch (Exception e)
#pragma warning restore CA1031
        {
            _report.Warn("page", $"the request for {request.Request.Url?.AbsolutePath} failed: {e.Message}");
            response.Abort();
        }
    }

    /// <summary>Server-Sent Events: the whole state after every look, and which drawing belongs to it.</summary>
    private async Task StreamAsync(HttpListenerResponse response, CancellationToken cancel)
    {
        response.ContentType = "text/event-stream";
        response.SendChunked = true;
        await foreach (string state in _source.EventsAsync(cancel))
            await response.OutputStream.WriteAsync(Encoding.UTF8.GetBytes($"data: {state}\n\n"), cancel);
    }

    private static async Task WriteAsync(HttpListenerResponse response, string type, string policy, string text, CancellationToken cancel)
    {
        response.ContentType = type;
        response.Headers["Content-Security-Policy"] = policy;
        await response.OutputStream.WriteAsync(Encoding.UTF8.GetBytes(text), cancel);
    }
}
