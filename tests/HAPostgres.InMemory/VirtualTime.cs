using System.Diagnostics;

namespace HAPostgres.InMemory;

/// <summary>
/// A clock that advances to the next timer when no work is ready, and the single thread that runs the work. The order of events does not
/// depend on the machine's load. Work on any other thread, such as asynchronous I/O, would race with the clock, so it fails the run.
/// </summary>
internal sealed class VirtualTime : TimeProvider
{
    /// <summary>The resolution of the clock after <see cref="KeepPace"/>.</summary>
    private const int PaceMilliseconds = 10;

    /// <summary>Longer than the longest time limit of a command, which is that of <c>restore --verify</c>.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromHours(26);

    private readonly Lock _lock = new();
    private readonly List<Timer> _timers = [];
    private readonly int _thread = Environment.CurrentManagedThreadId;

    /// <summary>The stack trace of the first call from another thread.</summary>
    private volatile string? _escape;
    private TimeSpan _now;
    private TimeSpan _handedOver;
    private Stopwatch? _wall;

    /// <summary>What the clock shows when it begins.</summary>
    public static DateTimeOffset Epoch { get; } = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp()
    {
        lock (_lock)
            return _now.Ticks;
    }

    public override DateTimeOffset GetUtcNow() => Epoch + TimeSpan.FromTicks(GetTimestamp());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (period != Timeout.InfiniteTimeSpan)
            throw new NotSupportedException("a timer that repeats");
        Timer timer = new(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Lets time pass, with all that happens in it.</summary>
    public Task PassAsync(TimeSpan time) => Task.Delay(time, this);

    /// <summary>Follows real time from now on and permits other threads, for a test with a real client such as a browser.</summary>
    public void KeepPace() => (_handedOver, _wall) = (_now, Stopwatch.StartNew());

    /// <summary>Runs the work until it completes, and propagates its exception.</summary>
    /// <exception cref="InvalidOperationException">The work depends on another thread or on real time.</exception>
    public static void Run(Func<VirtualTime, Task> work)
    {
        VirtualTime clock = new();
        SynchronizationContext? outer = SynchronizationContext.Current;
        Queue queue = new(clock);
        SynchronizationContext.SetSynchronizationContext(queue);
        try
        {
            Task task = work(clock);
            while (!task.IsCompleted && clock._escape is null)
            {
                if (!queue.RunNext(clock._wall is null ? 0 : PaceMilliseconds))
                    clock.FireNext();
            }
            if (clock._escape is { } escape)
                throw new InvalidOperationException($"Work in virtual time continued on another thread:\n{escape}");
            task.GetAwaiter().GetResult();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outer);
        }
    }

    private void CheckThread()
    {
        if (_wall is null && Environment.CurrentManagedThreadId != _thread)
            _escape ??= Environment.StackTrace;
    }

    private void FireNext()
    {
        Timer? next;
        lock (_lock)
        {
            next = _timers.MinBy(static t => t.Due);
            if (_wall is not null)
                _now = _handedOver + _wall.Elapsed;
            else if (next is null)
                throw new InvalidOperationException("Work in virtual time is waiting for something other than the virtual clock.");
            if (next is null || (_wall is not null && next.Due > _now))
                return;
            _timers.Remove(next);
            _now = next.Due > _now ? next.Due : _now;
            if (_now > s_limit)
                throw new TimeoutException($"Still running after {s_limit} of virtual time.");
        }
        next.Fire();
    }

    private sealed class Timer(VirtualTime clock, TimerCallback callback, object? state) : ITimer
    {
        public TimeSpan Due { get; private set; }

        public void Fire() => callback(state);

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            clock.CheckThread();
            lock (clock._lock)
            {
                clock._timers.Remove(this);
                if (dueTime != Timeout.InfiniteTimeSpan)
                {
                    Due = clock._now + dueTime;
                    clock._timers.Add(this);
                }
                return true;
            }
        }

        public void Dispose()
        {
            lock (clock._lock)
                clock._timers.Remove(this);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }

    private sealed class Queue(VirtualTime clock) : SynchronizationContext
    {
        private readonly Queue<(SendOrPostCallback Callback, object? State)> _items = [];

        public override void Post(SendOrPostCallback d, object? state)
        {
            clock.CheckThread();
            lock (_items)
            {
                _items.Enqueue((d, state));
                Monitor.Pulse(_items);
            }
        }

        public override void Send(SendOrPostCallback d, object? state) => throw new NotSupportedException();

        public bool RunNext(int milliseconds)
        {
            (SendOrPostCallback Callback, object? State) item;
            lock (_items)
            {
                if (_items.Count == 0 && milliseconds > 0)
                    Monitor.Wait(_items, milliseconds);
                if (!_items.TryDequeue(out item))
                    return false;
            }
            item.Callback(item.State);
            return true;
        }
    }
}
