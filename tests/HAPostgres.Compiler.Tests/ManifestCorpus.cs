using System.Globalization;
using System.Text.RegularExpressions;
using HAPostgres.Json;
using HAPostgres.Manifests;
using HAPostgres.Parameters;

namespace HAPostgres;

/// <summary>The manifests of the manual and the tests, and systematic variations of them.</summary>
internal static partial class ManifestCorpus
{
    /// <summary>A manifest without diagnostics that uses the defaults.</summary>
    public const string Plain = """
        { "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] } }
        """;

    private static readonly string[] s_durations =
    [
        "0s",
        "1ms",
        "100ms",
        "1s",
        "3s",
        "10s",
        "25s",
        "45s",
        "2min",
        "10min",
        "1h",
        "2d",
        "90d",
    ];
    private static readonly string[] s_sizes = ["0B", "64kB", "1MB", "16MB", "100MB", "512MB", "2GB", "7GB", "24GB", "200GB", "4TB"];
    private static readonly string[] s_numbers = ["-1", "0", "1", "2", "4", "16", "30", "100", "700", "5000", "60000", "2000000"];

    /// <summary>The bad and good samples of the rules whose IDs start with the prefix.</summary>
    public static IEnumerable<string> Pages(string prefix) =>
        RulePageTests
            .OfManifests.Select(static row => row.Data)
            .Where(id => id.StartsWith(prefix, StringComparison.Ordinal))
            .Select(RulePage.Of)
            .SelectMany(static page => new[] { page.Bad, page.Good });

    public static IEnumerable<string> BrokenExamples() =>
        BrokenExampleTests.Mistakes.Select(static m => Samples.Example.Text.Replace(m.Data.Item1, m.Data.Item2, StringComparison.Ordinal));

    /// <summary>Changes one setting or parameter of a manifest at a time, to values from very small to very large.</summary>
    public static IEnumerable<(string Path, string Manifest)> WithEachSetting(string manifest, bool parameters = true) =>
        Settings(typeof(Manifest), "")
            .Concat(parameters ? Parameters() : [])
            .Select(edit => (edit.Path, ManifestText.Edit(manifest, edit)));

    /// <summary>Omits each value of a manifest, misspells each key and string, and confuses numbers with strings.</summary>
    public static IEnumerable<string> Slips(string manifest)
    {
        foreach ((string path, JsonNode value) in ManifestText.Values(ManifestText.Parse(manifest)))
        {
            yield return ManifestText.Edit(manifest, new ManifestEdit(path, null));
            if (!path.EndsWith(']'))
                yield return ManifestText.Edit(manifest, new ManifestEdit(path, null) { NewName = path.Split('.')[^1] + "s" });
            if (value is JsonNumber number)
                yield return ManifestText.Set(manifest, path, number.Text);
            if (value is not JsonString text)
                continue;
            yield return ManifestText.Set(manifest, path, text.Value + "s");
            if (Quantity().Match(text.Value) is { Success: true } quantity)
                yield return ManifestText.Edit(manifest, new ManifestEdit(path, quantity.Groups[1].Value));
        }
    }

    /// <summary>Scales each number of a manifest, and changes the hosts' size, the version and the objective.</summary>
    public static IEnumerable<string> Variations(string manifest)
    {
        if (ManifestText.Parse(manifest) is not JsonObject root || root.Find("hosts")?.Value is not JsonArray hosts)
            yield break;
        foreach ((string path, JsonNode value) in ManifestText.Values(root))
        {
            if (Quantity().Match((value as JsonNumber)?.Text ?? (value as JsonString)?.Value ?? "") is not { Success: true } quantity)
                continue;
            long count = long.Parse(quantity.Groups[1].Value, CultureInfo.InvariantCulture);
            foreach (long scaled in new[] { 1, count / 10, count / 2, count - 1, count + 1, count * 2, count * 10, count * 100 }.Distinct())
                yield return ManifestText.Set(manifest, path, value is JsonNumber ? scaled : $"{scaled}{quantity.Groups[2].Value}");
        }
        foreach ((string memory, int cpus) in new[] { ("1GB", 1), ("2GB", 2), ("8GB", 4), ("32GB", 8), ("512GB", 96) })
            yield return Enumerable
                .Range(0, hosts.Items.Count)
                .Aggregate(manifest, (text, i) =>
                    ManifestText.Set(ManifestText.Set(text, $"hosts[{i}].memory", memory), $"hosts[{i}].cpus", cpus)
                );
        foreach (int version in new[] { 15, 18 })
            yield return ManifestText.Set(manifest, "postgres.version", version);
        foreach (string objective in new[] { "30s", "60s" })
            yield return ManifestText.Set(manifest, "objectives.recoveryTime", objective);
    }

    private static IEnumerable<ManifestEdit> Settings(Type type, string prefix) =>
        SettingsType
            .Of(type)
            .All.Where(static s => s.Name is not ("standbyOf" or "importFrom"))
            .SelectMany(s =>
                s.IsObject ? Settings(s.Type, $"{prefix}{s.Name}.") : ValuesOf(s).Select(v => new ManifestEdit(prefix + s.Name, v))
            );

    private static IEnumerable<string> ValuesOf(Setting setting) =>
        setting.Type == typeof(Duration) ? s_durations.Select(ManifestEdit.ToJson)
        : setting.Type == typeof(ByteSize) ? s_sizes.Select(ManifestEdit.ToJson)
        : setting.Type == typeof(int) || setting.Type == typeof(decimal) ? s_numbers
        : setting.Type == typeof(bool) ? ["true", "false"]
        : setting.Name is "hosts" or "members" ? HostLists(setting.Property.DeclaringType == typeof(Manifest) ? 9 : 3)
        : setting.Scalar.Choices.Select(ManifestEdit.ToJson);

    private static IEnumerable<string> HostLists(int longest) =>
        Enumerable.Range(0, longest + 1).Select(static n => ManifestEdit.ToJson("cbadefghi"[..n].Select(static c => $"{c}")));

    private static IEnumerable<ManifestEdit> Parameters() =>
        from facts in ParameterCatalog.Of(17)!.Parameters
        from json in facts.Type switch
        {
            ParameterType.Integer or ParameterType.Real => s_numbers.Concat(
                (
                    facts.IsMemory ? s_sizes
                    : facts.Unit.Length > 0 ? s_durations
                    : []
                ).Select(ManifestEdit.ToJson)
            ),
            _ => (facts.Choices.Count > 0 ? facts.Choices : ["on", "off"]).Select(ManifestEdit.ToJson),
        }
        select new ManifestEdit($"postgres.parameters.{facts.Name}", json);

    [GeneratedRegex(@"\A([0-9]{1,12})(|[kMGT]?B|ms|s|min|h|d)\z")]
    private static partial Regex Quantity();
}
