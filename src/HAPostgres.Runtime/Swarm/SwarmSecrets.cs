using System.Globalization;
using Docker.DotNet.Models;

namespace HAPostgres.Runtime.Swarm;

/// <summary>
/// The swarm's secrets by the names that manifests give them. Swarm cannot change a secret, so a changed one is a secret of its own, with
/// the manifest's name and a number as labels: the highest number counts. A certificate and its key name each other, and count once both
/// are there.
/// </summary>
internal sealed class SwarmSecrets(IEnumerable<Secret> all)
{
    private const string StatedLabel = "hapostgres.secret.name";
    private const string NumberLabel = "hapostgres.secret.number";
    private const string OtherLabel = "hapostgres.secret.with";

    /// <summary>Swarm's limit.</summary>
    private const int LongestName = 64;

    private readonly ILookup<string, Secret> _versions = all.ToLookup(Stated, StringComparer.Ordinal);

    private readonly HashSet<string> _own = [.. all.Select(static s => s.Spec?.Name ?? "")];

    public static async Task<SwarmSecrets> ReadAsync(SwarmClient swarm, CancellationToken cancel) =>
        new(await swarm.ListAsync("secrets", () => swarm.Api.Secrets.ListAsync(cancel), cancel));

    /// <summary>All names that a manifest finds.</summary>
    public IReadOnlySet<string> Names => _versions.Select(static v => v.Key).ToHashSet(StringComparer.Ordinal);

    /// <param name="own">Its own name in the swarm.</param>
    public bool Has(string own) => _own.Contains(own);

    /// <param name="name">As the manifest has it.</param>
    /// <returns>The one that counts; null where the swarm has none.</returns>
    public Secret? Find(string name) => _versions[name].Where(s => Label(s, OtherLabel) is not { } other || Has(other)).MaxBy(Number);

    /// <summary>Those of the name that count no more.</summary>
    public IEnumerable<Secret> Earlier(string name) => _versions[name].Where(s => s != Find(name));

    /// <returns>The manifest's name for what a service mounts; of one that counts no more, a name that no manifest has.</returns>
    public string NameOf(SecretReference mounted)
    {
        string stated = _versions.SelectMany(static v => v).FirstOrDefault(s => s.ID == mounted.SecretID) is { } secret
            ? Stated(secret)
            : mounted.SecretName ?? "";
        return Find(stated) is { } last && last.ID != mounted.SecretID ? $"{mounted.SecretName} (replaced)" : stated;
    }

    /// <param name="pending">How many other versions will be created first.</param>
    /// <returns>What the next secret of a name is called.</returns>
    public string NextName(string name, int pending = 0)
    {
        string ending = string.Create(CultureInfo.InvariantCulture, $".{NextNumber(name) + pending}");
        return $"{name[..Math.Min(name.Length, LongestName - ending.Length)]}{ending}";
    }

    /// <param name="other">The secret without which it does not count, by its own name in the swarm; null for none.</param>
    /// <returns>The labels that make the next secret of a name the one that counts.</returns>
    public IDictionary<string, string> NextLabels(string name, string? other)
    {
        Dictionary<string, string> labels = new()
        {
            [StatedLabel] = name,
            [NumberLabel] = NextNumber(name).ToString(CultureInfo.InvariantCulture),
        };
        if (other is not null)
            labels[OtherLabel] = other;
        return labels;
    }

    private int NextNumber(string name) => (Find(name) is { } last ? Number(last) : 0) + 1;

    private static string Stated(Secret secret) => Label(secret, StatedLabel) ?? secret.Spec?.Name ?? "";

    private static int Number(Secret secret) => int.Parse(Label(secret, NumberLabel) ?? "1", CultureInfo.InvariantCulture);

    private static string? Label(Secret secret, string name) =>
        secret.Spec?.Labels?.TryGetValue(name, out string? value) == true ? value : null;
}
