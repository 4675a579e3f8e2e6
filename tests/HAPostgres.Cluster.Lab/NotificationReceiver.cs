using System.Collections.Concurrent;
using System.Net;

namespace HAPostgres.Cluster;

/// <summary>Stands in for a chat service and a heartbeat service. It accepts every request below its URL.</summary>
internal sealed class NotificationReceiver : IDisposable
{
    private readonly HttpListener _listener = new();

    public NotificationReceiver(string url)
    {
        _listener.Prefixes.Add(url);
        _listener.Start();
        _ = ReceiveAsync();
    }

    /// <summary>The path and the body of each request, separated by a space.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    public void Dispose() => _listener.Close();

    private async Task ReceiveAsync()
    {
        while (_listener.IsListening)
        {
            HttpListenerContext call = await _listener.GetContextAsync();
            using StreamReader body = new(call.Request.InputStream);
            Requests.Enqueue($"{call.Request.RawUrl} {await body.ReadToEndAsync()}");
            // Alertmanager requires this response from Slack.
            call.Response.Close("ok"u8.ToArray(), willBlock: true);
        }
    }
}
