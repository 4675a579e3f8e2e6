using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;

namespace HAPostgres.Runtime.Status.Logs;

/// <summary>
/// Puts the lines of all tasks into the order of time, however many there are. A manager hands on those of a service's tasks as they come
/// from their hosts, so only those of one task are in order: each task's wait in blocks of one file, and a block of each in memory.
/// </summary>
internal sealed class LogSpool : IDisposable
{
    private const int BlockSize = 1 << 15;

    // Readable for this user alone.
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hapg-logs-");
    private readonly FileStream _file;
    private readonly ConcurrentDictionary<string, TaskLines> _tasks = new();

    public LogSpool() => _file = new FileStream(Path.Combine(_folder.FullName, "blocks"), FileMode.CreateNew, FileAccess.ReadWrite);

    /// <summary>Takes the next line of a task, from one caller at a time for each task.</summary>
    public void Add(string task, LogLine line)
    {
        TaskLines lines = _tasks.GetOrAdd(task, static _ => new TaskLines());
        lines.Last.Write(JsonSerializer.SerializeToUtf8Bytes(line));
        lines.Last.Write("\n"u8);
        if (lines.Last.WrittenCount < BlockSize)
            return;
        lock (_file)
        {
            lines.Blocks.Add((_file.Position, lines.Last.WrittenCount));
            _file.Write(lines.Last.WrittenSpan);
        }
        lines.Last.ResetWrittenCount();
    }

    /// <summary>All lines by their time; those of one task with the same time stay in order. Nothing can be added any more.</summary>
    public IEnumerable<LogLine> InOrder()
    {
        PriorityQueue<IEnumerator<LogLine>, string> next = new(StringComparer.Ordinal);
        foreach ((_, TaskLines lines) in _tasks.OrderBy(static t => t.Key, StringComparer.Ordinal))
            Queue(Read(lines).GetEnumerator());
        while (next.TryDequeue(out IEnumerator<LogLine>? lines, out _))
        {
            yield return lines.Current;
            Queue(lines);
        }

        void Queue(IEnumerator<LogLine> lines)
        {
            if (lines.MoveNext())
                next.Enqueue(lines, lines.Current.Time);
            else
                lines.Dispose();
        }
    }

    public void Dispose()
    {
        _file.Dispose();
        _folder.Delete(recursive: true);
    }

    private IEnumerable<LogLine> Read(TaskLines lines)
    {
        foreach ((long start, int length) in lines.Blocks)
        {
            byte[] block = new byte[length];
            _file.Position = start;
            _file.ReadExactly(block);
            foreach (LogLine line in Read(block))
                yield return line;
        }
        foreach (LogLine line in Read(lines.Last.WrittenMemory))
            yield return line;
    }

    private static IEnumerable<LogLine> Read(ReadOnlyMemory<byte> block)
    {
        while (block.Span.IndexOf((byte)'\n') is >= 0 and var end)
        {
            yield return JsonSerializer.Deserialize<LogLine>(block.Span[..end])!;
            block = block[(end + 1)..];
        }
    }

    /// <summary>The lines of one task, each a line of JSON.</summary>
    private sealed class TaskLines
    {
        /// <summary>Where in the file they are.</summary>
        public List<(long Start, int Length)> Blocks { get; } = [];

        /// <summary>Those that are in no block yet.</summary>
        public ArrayBufferWriter<byte> Last { get; } = new();
    }
}
