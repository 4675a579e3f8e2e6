using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Keeps the output of <c>docker save</c> in a temporary directory, and writes parts of it for <c>docker load</c>.</summary>
internal sealed class ImageArchive : IDisposable
{
    private const string Manifest = "manifest.json";
    private const int TarMagicOffset = 257;
    private const int BufferSize = 1 << 16;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hapostgres-images-");
    private SavedImage[] _images = [];

    /// <exception cref="IOException">The stream is not a complete archive, or the directory is full.</exception>
    public void Read(Stream saved)
    {
        try
        {
            _images = Describe(Unpack(saved));
        }
        catch (Exception e) when (e is InvalidDataException or JsonException or KeyNotFoundException)
        {
            throw new IOException($"the output of 'docker save' is not an image archive: {e.Message}", e);
        }
    }

    /// <param name="stored">The layers of each image that the target has. A layer is omitted if one of them starts the same way.</param>
    /// <param name="sent">Receives the size of each block.</param>
    public void Write(Stream target, IEnumerable<string> names, IReadOnlyList<string[]> stored, Action<int> sent)
    {
        JsonArray manifest = [];
        HashSet<string> files = [];
        foreach (string name in names.Select(static n => n.StartsWith("docker.io/", StringComparison.Ordinal) ? n.Split('/', 2)[1] : n))
        {
            SavedImage image = Array.Find(_images, i => i.Names.Contains(name))
                ?? throw DeployException.Failed($"'docker save' did not export {name}");
            int shared = stored.Select(layers => image.Digests.AsSpan().CommonPrefixLength(layers)).DefaultIfEmpty().Max();
            files.UnionWith([image.Config, .. image.Layers[shared..]]);
            JsonNode entry = new JsonObject
            {
                ["Config"] = image.Config,
                ["RepoTags"] = new JsonArray(name),
                ["Layers"] = new JsonArray([.. image.Layers]),
            };
            manifest.Add(entry);
        }
        using TarWriter writer = new(target, leaveOpen: true);
        foreach (string file in files)
            Add(file, new CountedFile(PathOf(file), sent));
        // The manifest is last, so that an engine loads nothing from a truncated stream.
        Add(Manifest, new MemoryStream(System.Text.Encoding.UTF8.GetBytes(manifest.ToJsonString())));

        void Add(string name, Stream content)
        {
            using (content)
                writer.WriteEntry(new GnuTarEntry(TarEntryType.RegularFile, name) { DataStream = content });
        }
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private string PathOf(string file) => Path.Combine(_directory.FullName, file);

    /// <returns>The file of each entry. The files are numbered, so that no path comes from the archive.</returns>
    private Dictionary<string, string> Unpack(Stream saved)
    {
        Dictionary<string, string> files = [],
            links = [];
        using TarReader reader = new(saved, leaveOpen: true);
        while (reader.GetNextEntry() is { } entry)
        {
            // Before version 25, Docker saves a repeated layer as a link to "../ID/layer.tar".
            if (entry.EntryType == TarEntryType.SymbolicLink)
                links[entry.Name] = entry.LinkName.TrimStart('.', '/');
            else if (entry.EntryType != TarEntryType.Directory)
                Store(entry.DataStream ?? Stream.Null, files[entry.Name] = $"blob-{files.Count}");
        }
        foreach ((string link, string original) in links)
            files[link] = files[original];
        return files;
    }

    /// <summary>Compresses the entry if it is an uncompressed layer. Docker detects the compression of each layer.</summary>
    private void Store(Stream content, string file)
    {
        Span<byte> head = stackalloc byte[512];
        int length = content.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        using FileStream plain = File.Create(PathOf(file), BufferSize);
        using Stream output = head[TarMagicOffset..].StartsWith("ustar"u8) ? new GZipStream(plain, CompressionLevel.Fastest) : plain;
        output.Write(head[..length]);
        content.CopyTo(output, BufferSize);
    }

    private SavedImage[] Describe(Dictionary<string, string> files)
    {
        return [.. Json(files[Manifest]).EnumerateArray().Select(One)];

        SavedImage One(JsonElement image)
        {
            string config = files[image.GetProperty("Config").ToString()];
            return new(
                Texts(image.GetProperty("RepoTags")),
                config,
                [.. Texts(image.GetProperty("Layers")).Select(layer => files[layer])],
                Texts(Json(config).GetProperty("rootfs").GetProperty("diff_ids"))
            );
        }

        JsonElement Json(string file) => JsonElement.Parse(File.ReadAllBytes(PathOf(file)));

        static string[] Texts(JsonElement list) =>
            list.ValueKind == JsonValueKind.Array ? [.. list.EnumerateArray().Select(static e => e.ToString())] : [];
    }

    /// <param name="Digests">The digest of each layer's uncompressed content.</param>
    private sealed record SavedImage(string[] Names, string Config, string[] Layers, string[] Digests);

    private sealed class CountedFile(string path, Action<int> report) : FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read)
    {
        public override void CopyTo(Stream destination, int bufferSize)
        {
            byte[] buffer = new byte[bufferSize];
            while (Read(buffer) is > 0 and int count)
            {
                destination.Write(buffer, 0, count);
                report(count);
            }
        }
    }
}
