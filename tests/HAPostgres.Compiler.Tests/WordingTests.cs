using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Xunit;

namespace HAPostgres;

/// <summary>Documentation and user-visible strings use the terms that operators search for.</summary>
public partial class WordingTests
{
    private static readonly (string Phrase, string Instead)[] s_glossary =
    [
        ("anew", "again, reconnect or rebuild"),
        ("one-shot", "job"),
        ("(?<!certificate |unknown )authorit(y|ies)", "CA"),
        ("by (itself|themselves)", "automatically"),
        ("by hand", "manually"),
        (@"one (\w+ )?after the other", "one at a time"),
        ("cut short", "interrupted"),
        ("puts? aside", "rename or retain"),
        ("(go|goes|went) on", "continue or resume"),
        ("whole numbers?", "integer"),
        ("nobody|somebody|whoever", "a noun, such as no member or any user"),
        ("way out", "egress"),
        ("lets? in", "authenticate"),
        ("take[sn]? back", "revert or revoke"),
        ("of (your|its|their) own", "custom, separate or dedicated"),
        ("(leaves?|left) (it |them )?out", "omit or skip"),
        ("at once", "immediately or concurrently"),
        ("beside", "next to"),
        ("processors?(?!:)", "CPU"),
        ("for good", "permanently"),
        ("ends soon", "expires soon"),
        (@"(?-i:Where) (a|an|the|no|it|there|that) [^.|?]*(?=,)", "if"),
    ];

    private static readonly (Regex Pattern, string Instead)[] s_patterns =
    [
        .. s_glossary.Select(static g =>
            (new Regex($@"(?<![\w$./-])({g.Phrase.Replace(" ", @"\s+")})(?![\w=(-])", RegexOptions.IgnoreCase), g.Instead)
        ),
    ];

    [Theory]
    [InlineData(".", SearchOption.TopDirectoryOnly)]
    [InlineData("benchmarks/results")]
    [InlineData("build")]
    [InlineData("docs")]
    [InlineData("images")]
    [InlineData("src")]
    [InlineData("templates")]
    [InlineData("tests/lab")]
    [InlineData("tools")]
    public void User_text_has_no_glossary_phrase(string folder, SearchOption depth = SearchOption.AllDirectories)
    {
        string[] files =
        [
            .. Directory
                .EnumerateFiles(Path.Combine(Samples.Root, folder), "*", depth)
                .Select(static f => Path.GetRelativePath(Samples.Root, f))
                .Where(static f => !f.Split(Path.DirectorySeparatorChar).Any(static part => part is "bin" or "obj" or "node_modules")),
        ];

        string[] findings = [.. files.SelectMany(static f => Findings(f, File.ReadAllText(Path.Combine(Samples.Root, f))))];

        Assert.NotEmpty(files);
        Assert.True(findings.Length == 0, string.Join('\n', findings));
    }

    [Theory]
    [InlineData("a.md", "Members restart one after\nthe other.", true)]
    [InlineData("a.md", "Where the key is lost, rotate the CA.", true)]
    [InlineData("a.md", "Set `s3.ownAuthority` for a private certificate authority.", false)]
    [InlineData("a.cs", "Warn($\"{name} starts anew\");", true)]
    [InlineData("a.cs", "Warn(\"It was cut \"\n + \"short.\");", true)]
    [InlineData("a.cs", "Warn(\"\"\"It starts anew.\"\"\");", true)]
    [InlineData("a.cs", "Warn($\"the CA {authority}\"); // Starts anew.", false)]
    [InlineData("a.sh", "echo \"nobody leads\"", true)]
    [InlineData("a.sh", "# Prints \"nobody leads\".\necho \"the CA $authority\"", false)]
    [InlineData("a.py", "log('it starts anew')", true)]
    [InlineData("a.py", "\"\"\"It starts anew.\"\"\"", false)]
    [InlineData("a.cfg.sbn", "# Do not edit by hand.", true)]
    [InlineData("a.targets", "<Error Text=\"Build it anew.\" />", true)]
    public void The_check_reads_user_text_but_not_code(string file, string text, bool rejected) =>
        Assert.Equal(rejected, Findings(file, text).Any());

    private static IEnumerable<string> Findings(string file, string content)
    {
        string text = UserText(file, content);
        return s_patterns.SelectMany(p => p.Pattern.Matches(text).Select(m => $"{file}: replace \"{m.Value}\" with {p.Instead}"));
    }

    private static string UserText(string file, string content) =>
        Path.GetExtension(file) switch
        {
            ".md" or ".sbn" or ".html" or ".svg" => content,
            ".json" when file.Contains(".hapg.", StringComparison.Ordinal) => content,
            ".csproj" or ".props" or ".targets" => XmlComment().Replace(content, ""),
            ".cs" => Prose(SyntaxFactory.ParseCompilationUnit(Concatenation().Replace(content, "")).DescendantTokens().Select(Literal)),
            ".sh" or ".py" => Prose(ScriptToken().Matches(content).Select(static m => m.Groups["text"].Value)),
            _ => "",
        };

    /// <summary>A string without a space is a name or a key. A sed expression quotes another program.</summary>
    private static string Prose(IEnumerable<string> strings) =>
        string.Join(" | ", strings.Where(static s => s.Contains(' ') && !s.StartsWith("s/", StringComparison.Ordinal)));

    private static string Literal(SyntaxToken token) =>
        token.Kind()
            is SyntaxKind.StringLiteralToken
                or SyntaxKind.InterpolatedStringTextToken
                or SyntaxKind.SingleLineRawStringLiteralToken
                or SyntaxKind.MultiLineRawStringLiteralToken
            ? token.ValueText
            : "";

    [GeneratedRegex(@"(?<= )""\s+\+ ""(?!"")")]
    private static partial Regex Concatenation();

    [GeneratedRegex("<!--.*?-->", RegexOptions.Singleline)]
    private static partial Regex XmlComment();

    /// <summary>A docstring, a comment, or a quoted string.</summary>
    [GeneratedRegex(@"""{3}[\s\S]*?""{3}|(?<!\S)#.*|""(?<text>(\\.|[^""\\\n])*)""|'(?<text>[^'\n]*)'")]
    private static partial Regex ScriptToken();
}
