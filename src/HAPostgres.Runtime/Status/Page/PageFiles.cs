using System.Runtime.CompilerServices;

namespace HAPostgres.Runtime.Status.Page;

/// <summary>The directory through which the status collector passes the page's content to the status server.</summary>
/// <remarks>
/// The server can write only the file "viewed", and the collector reads only its modification time. Both sides watch for changes of
/// modification times instead of comparing them with the clock, so a file left by an earlier container never counts as current.
/// </remarks>
internal sealed class PageFiles(string directory, TimeProvider clock) : IPageSource
{
    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(100);

    /// <summary>The collector writes an event at least every five seconds, and the server answers each one.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(10);

    private string Event => Path.Combine(directory, "event.json");

    private string Viewed => Path.Combine(directory, "viewed");

    public string Drawing(bool stacked) => File.ReadAllText(DrawingFile(stacked));

    /// <summary>Ends if the collector stops writing. The page then reports a lost connection and reconnects.</summary>
    public async IAsyncEnumerable<string> EventsAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        DateTime written = File.GetLastWriteTimeUtc(Event);
        while (File.Exists(Viewed))
        {
            File.WriteAllText(Viewed, "\n");
            long asked = clock.GetTimestamp();
            while (File.GetLastWriteTimeUtc(Event) == written)
            {
                if (clock.GetElapsedTime(asked) > s_silence)
                    yield break;
                await Task.Delay(s_poll, clock, cancel);
            }
            written = File.GetLastWriteTimeUtc(Event);
            yield return File.ReadAllText(Event);
        }
    }

    /// <summary>Writes the source's content whenever the page is open, until it is cancelled.</summary>
    public async Task PublishAsync(IPageSource source, CancellationToken cancel)
    {
        Replace(Viewed, "", Readable | UnixFileMode.GroupWrite);
        DateTime viewed = File.GetLastWriteTimeUtc(Viewed);
        (string, string) unobserved = Drawings(),
            drawn = default;
        while (true)
        {
            Draw(unobserved);
            await Wait.UntilAsync(clock, TimeSpan.MaxValue, () => Task.FromResult(WasViewed()), cancel);
            long lastViewed = clock.GetTimestamp();
            await foreach (string state in source.EventsAsync(cancel))
            {
                Draw(Drawings());
                Replace(Event, state, Readable);
                if (WasViewed())
                    lastViewed = clock.GetTimestamp();
                else if (clock.GetElapsedTime(lastViewed) > s_silence)
                    break;
            }
        }

        (string, string) Drawings() => (source.Drawing(stacked: false), source.Drawing(stacked: true));

        bool WasViewed()
        {
            DateTime before = viewed;
            viewed = File.GetLastWriteTimeUtc(Viewed);
            return viewed != before;
        }

        void Draw((string Wide, string Stacked) drawings)
        {
            if (drawings == drawn)
                return;
            Replace(DrawingFile(stacked: false), drawings.Wide, Readable);
            Replace(DrawingFile(stacked: true), drawings.Stacked, Readable);
            drawn = drawings;
        }
    }

    private string DrawingFile(bool stacked) => Path.Combine(directory, stacked ? "topology-stacked.svg" : "topology.svg");

    /// <summary>A reader sees either the whole old file or the whole new one.</summary>
    private static void Replace(string file, string text, UnixFileMode mode)
    {
        string next = $"{file}.new";
        File.WriteAllText(next, text);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(next, mode);
        File.Move(next, file, overwrite: true);
    }
}
