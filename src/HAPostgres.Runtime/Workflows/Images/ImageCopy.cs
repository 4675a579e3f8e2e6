using System.Collections.Concurrent;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>Exports images once, and loads them into several engines concurrently. No target waits for another.</summary>
/// <param name="targets">The images that each engine needs.</param>
internal sealed class ImageCopy(ImageEngine source, ILookup<ImageEngine, string> targets)
{
    /// <summary>The bytes sent to each unfinished target.</summary>
    private readonly ConcurrentDictionary<ImageEngine, long> _sent = new();
    private volatile bool _exporting;

    /// <summary>The unfinished work, for progress messages.</summary>
    public IEnumerable<string> Pending =>
        _exporting ? [$"exporting images from {source.Name}"] : _sent.Select(static s => $"{s.Value >> 20} MB sent to {s.Key.Name}");

    public string Description => $"{ImageBuild.Kinds(Images)} from {source.Name}";

    private IEnumerable<string> Images => targets.SelectMany(static t => t).Distinct();

    /// <returns>A sentence for each failure.</returns>
    public async Task<string[]> RunAsync(CancellationToken cancel)
    {
        using ImageArchive archive = new();
        try
        {
            _exporting = true;
            await source.SaveAsync(Images, archive.Read, cancel);
        }
        catch (DeployException e)
        {
            return [$"Could not export {Description}: {Observation.Reason(e)}."];
        }
        finally
        {
            _exporting = false;
        }
        return [.. (await Task.WhenAll(targets.Select(t => LoadAsync(archive, t.Key, cancel)))).OfType<string>()];
    }

    private async Task<string?> LoadAsync(ImageArchive archive, ImageEngine target, CancellationToken cancel)
    {
        try
        {
            _sent[target] = 0;
            string[][] stored = await target.ReusableLayersAsync(cancel);
            await target.LoadAsync(input => archive.Write(input, targets[target], stored, bytes => _sent[target] += bytes), cancel);
            return null;
        }
        catch (DeployException e)
        {
            return $"Could not copy {ImageBuild.Kinds(targets[target])} from {source.Name} to {target.Name}: {Observation.Reason(e)}.";
        }
        finally
        {
            _sent.TryRemove(target, out _);
        }
    }
}
