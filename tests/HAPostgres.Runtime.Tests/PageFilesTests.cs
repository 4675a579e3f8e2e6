using System.Runtime.CompilerServices;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Status.Page;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The status collector and the status server, which share only a directory.</summary>
public sealed class PageFilesTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("hapg").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void The_collector_reads_the_cluster_only_while_the_server_has_a_browser() =>
        VirtualTime.Run(async clock =>
        {
            using CancellationTokenSource end = new();
            Source source = new(clock);
            PageFiles server = new(_directory, clock);
            Task collector = new PageFiles(_directory, clock).PublishAsync(source, end.Token);
            await clock.PassAsync(TimeSpan.FromMinutes(1));
            Assert.Equal((false, "stacked 0"), (source.IsRead, server.Drawing(stacked: true)));

            // Modification times follow the real clock, so the test sets them.
            File.SetLastWriteTimeUtc(Path.Combine(_directory, "viewed"), DateTime.UnixEpoch);
            await clock.PassAsync(TimeSpan.FromSeconds(3));
            Assert.True(source.IsRead);
            Assert.NotEqual("wide 0", server.Drawing(stacked: false));

            await clock.PassAsync(TimeSpan.FromMinutes(1));
            Assert.Equal((false, "wide 0"), (source.IsRead, server.Drawing(stacked: false)));
            end.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => collector);
        });

    [Fact]
    public async Task The_server_sends_new_events_and_not_the_one_that_it_finds()
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        LeaveEvent();
        Task collector = new PageFiles(_directory, TimeProvider.System).PublishAsync(new Source(TimeProvider.System), end.Token);
        await Task.Delay(50, end.Token);

        List<string> events = await new PageFiles(_directory, TimeProvider.System).EventsAsync(end.Token).Take(2).ToListAsync(end.Token);

        Assert.Equal(2, events.Count);
        Assert.All(events, static e => Assert.StartsWith("event ", e, StringComparison.Ordinal));
        end.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => collector);
    }

    [Fact]
    public void Without_a_collector_the_events_end() =>
        VirtualTime.Run(async clock =>
        {
            LeaveEvent();
            File.WriteAllText(Path.Combine(_directory, "viewed"), "");

            Assert.Empty(await new PageFiles(_directory, clock).EventsAsync(CancellationToken.None).ToListAsync());
        });

    private void LeaveEvent()
    {
        string file = Path.Combine(_directory, "event.json");
        File.WriteAllText(file, "stale");
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch);
    }

    /// <summary>Has a new state every second while it is read.</summary>
    private sealed class Source(TimeProvider clock) : IPageSource
    {
        private int _states;

        public bool IsRead { get; private set; }

        public string Drawing(bool stacked) => $"{(stacked ? "stacked" : "wide")} {_states}";

        public async IAsyncEnumerable<string> EventsAsync([EnumeratorCancellation] CancellationToken cancel)
        {
            IsRead = true;
            try
            {
                while (true)
                {
                    yield return $"event {++_states}";
                    await Task.Delay(TimeSpan.FromSeconds(1), clock, cancel);
                }
            }
            finally
            {
                IsRead = false;
            }
        }
    }
}
