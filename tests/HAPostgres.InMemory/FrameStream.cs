using HAPostgres.Runtime.Ssh;

namespace HAPostgres.InMemory;

/// <summary>A connection to the engine. A read waits until a frame is delivered or the stream is completed.</summary>
internal class FrameStream() : DuplexStream(Null, Null)
{
    private readonly Queue<byte> _unread = [];
    private (Memory<byte> Buffer, TaskCompletionSource<int> Result)? _reader;
    private bool _completed;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread.Count > 0 || _completed)
            return new(Take(buffer));
        TaskCompletionSource<int> result = new();
        _reader = (buffer, result);
        cancellationToken.Register(() => Inline(() => result.TrySetCanceled(cancellationToken)));
        return new(result.Task);
    }

    protected void Deliver(byte[] frame)
    {
        Array.ForEach(frame, _unread.Enqueue);
        ResumeReader();
    }

    protected void Complete()
    {
        _completed = true;
        ResumeReader();
    }

    private void ResumeReader()
    {
        if (_reader is not { Result.Task.IsCompleted: false } reader)
            return;
        Inline(() => reader.Result.SetResult(Take(reader.Buffer)));
    }

    private int Take(Memory<byte> buffer)
    {
        int count = Math.Min(buffer.Length, _unread.Count);
        foreach (ref byte next in buffer.Span[..count])
            next = _unread.Dequeue();
        return count;
    }

    /// <summary>Docker.DotNet uses ConfigureAwait(false), so it would continue on the thread pool if a context were current.</summary>
    private static void Inline(Action complete)
    {
        SynchronizationContext? context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        complete();
        SynchronizationContext.SetSynchronizationContext(context);
    }
}
