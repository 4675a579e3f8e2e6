using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres;

/// <summary>Programs that were written against an earlier release still compile, and their binaries still load.</summary>
public partial class PublicApiTests
{
    private static readonly string s_releases = Path.Combine(Samples.Root, "tests", "releases");

    private static readonly Declaration[] s_current =
    [
        .. Directory
            .GetDirectories(Path.Combine(Samples.Root, "src"))
            .SelectMany(static project => Directory.GetFiles(project, "PublicApi.txt"))
            .SelectMany(Declarations),
    ];

    /// <summary>As in "699db6d/api/HAPostgres.Runtime.txt".</summary>
    public static TheoryData<string> Assemblies =>
        [
            .. Directory
                .GetFiles(s_releases, "HAPostgres.*.txt", SearchOption.AllDirectories)
                .Select(static f => Path.GetRelativePath(s_releases, f)),
        ];

    [Theory]
    [MemberData(nameof(Assemblies))]
    public void No_type_and_no_member_of_an_earlier_release_is_gone(string assembly)
    {
        HashSet<(string, string)> current = [.. s_current.Select(static d => (d.Type, d.Text))];

        Assert.DoesNotContain(Released(assembly), d => !current.Contains((d.Type, d.Text)));
    }

    /// <summary>A binary names each type together with its assembly, so a type that moves needs a forward.</summary>
    [Theory]
    [MemberData(nameof(Assemblies))]
    public void Every_type_of_an_earlier_release_loads_through_its_original_assembly(string assembly) =>
        Assert.All(
            Released(assembly).Select(static d => d.Type).Distinct(),
            type => Assert.NotNull(Type.GetType($"{type}, {Path.GetFileNameWithoutExtension(assembly)}, Version=0.1.0.0"))
        );

    [Theory]
    [MemberData(nameof(Assemblies))]
    public void No_type_of_an_earlier_release_has_a_newly_required_member(string assembly)
    {
        Declaration[] released = Released(assembly);
        HashSet<string> types = [.. released.Select(static d => d.Type)];

        Assert.Empty(s_current.Where(d => d.IsRequired && types.Contains(d.Type)).Except(released));
    }

    private static Declaration[] Released(string assembly) => [.. Declarations(Path.Combine(s_releases, assembly))];

    private static IEnumerable<Declaration> Declarations(string file)
    {
        string space = "",
            type = "";
        foreach (string line in File.ReadLines(file))
        {
            if (line.StartsWith("namespace ", StringComparison.Ordinal))
                space = line["namespace ".Length..];
            else if (TypeDeclaration().Match(line) is { Success: true } found)
            {
                int arity = found.Groups["parameter"].Captures.Count;
                type = $"{space}.{found.Groups["name"].Value}{(arity > 0 ? $"`{arity}" : "")}";
                yield return new(type, found.Groups["kind"].Value, IsRequired: false);
            }
            else if (line.StartsWith("        ", StringComparison.Ordinal))
            {
                string member = line.Replace(" required ", " ", StringComparison.Ordinal);
                // The value of ProductVersion.Text is the release line.
                string text = type == typeof(ProductVersion).FullName ? member.Split('=')[0] : member;
                yield return new(type, text.Trim(), IsRequired: member != line);
            }
        }
    }

    [GeneratedRegex(@"^    public [a-z ]*?(?<kind>class|struct|enum|interface) (?<name>\w+)(<((?<parameter>[\w ]+),?)+>)?")]
    private static partial Regex TypeDeclaration();

    /// <param name="Type">The name that reflection uses.</param>
    /// <param name="Text">The kind of the type, or one of its members without the modifier <c>required</c>.</param>
    private sealed record Declaration(string Type, string Text, bool IsRequired);
}
