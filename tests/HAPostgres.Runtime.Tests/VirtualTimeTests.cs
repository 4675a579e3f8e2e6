using System.Diagnostics.Tracing;
using System.Net;
using System.Net.Sockets;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A simulation depends neither on real time nor on other threads or sockets.</summary>
public sealed class VirtualTimeTests
{
    [Fact]
    public void A_wait_for_the_real_clock_fails_the_run()
    {
        using CancellationTokenSource end = new();

        var failure = Assert.Throws<InvalidOperationException>(() => VirtualTime.Run(_ => Task.Delay(TimeSpan.FromHours(1), end.Token)));

        Assert.Contains("other than the virtual clock", failure.Message, StringComparison.Ordinal);
        end.Cancel();
    }

    [Fact]
    public void A_result_from_another_thread_fails_the_run()
    {
        var failure = Assert.Throws<InvalidOperationException>(() =>
            VirtualTime.Run(static async clock =>
            {
                TaskCompletionSource result = new();
                Thread other = new(result.SetResult);
                using ITimer timer = clock.CreateTimer(
                    _ =>
                    {
                        other.Start();
                        other.Join();
                    },
                    null,
                    TimeSpan.FromSeconds(1),
                    Timeout.InfiniteTimeSpan
                );
                await result.Task;
            })
        );

        Assert.Contains("another thread", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Commands_that_check_the_ports_open_no_socket()
    {
        using SocketEvents sockets = new();

        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.ReplayUpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            await cluster.RunAsync(DoctorCommand.Definition);
            Assert.Contains("connection refused", (await cluster.RunAsync(VerifyCommand.Definition)).Said, StringComparison.Ordinal);
        });

        Assert.Empty(sockets.Names);
        // A real connection shows that the events are recorded.
        using TcpListener server = new(IPAddress.Loopback, 0);
        using TcpClient client = new();
        server.Start();
        client.Connect((IPEndPoint)server.LocalEndpoint);
        Assert.Contains("ConnectStart", sockets.Names);
    }

    /// <summary>Records the socket events of the current test.</summary>
    private sealed class SocketEvents : EventListener
    {
        private readonly AsyncLocal<bool> _inTest = new() { Value = true };

        public List<string?> Names { get; } = [];

        protected override void OnEventSourceCreated(EventSource eventSource)
        {
            if (eventSource.Name == "System.Net.Sockets")
                EnableEvents(eventSource, EventLevel.Informational);
        }

        protected override void OnEventWritten(EventWrittenEventArgs eventData)
        {
            if (_inTest.Value)
                Names.Add(eventData.EventName);
        }
    }
}
