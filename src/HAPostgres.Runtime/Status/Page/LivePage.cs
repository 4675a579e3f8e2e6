using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace HAPostgres.Runtime.Status.Page;

/// <summary>Renders the page's content from a feed in the same process.</summary>
internal sealed class LivePage(StatusFeed feed) : IPageSource
{
    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web);

    public string Drawing(bool stacked) => Drawing(feed.State, stacked);

    /// <summary>An event has the whole state, and a hash by which the page notices that the drawing has changed.</summary>
    public async IAsyncEnumerable<string> EventsAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        await foreach (PageState state in feed.StatesAsync(cancel))
        {
            string drawing = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(Drawing(state, stacked: false))));
            yield return JsonSerializer.Serialize(
                new
                {
                    drawing,
                    hosts = feed.Topology.Hosts.Count,
                    state,
                },
                s_json
            );
        }
    }

    private string Drawing(PageState state, bool stacked) =>
        TopologyDrawing.Render(feed.Topology, PageDrawing.Of(feed.Topology, state), stacked);
}
