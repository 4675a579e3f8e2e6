using System.Xml.Linq;
using Xunit;

namespace HAPostgres.Build;

/// <summary>The README's animation, which build/record_drill.py writes. A shell script replaces <c>hapg</c>.</summary>
public sealed class RecordDrillTests : IDisposable
{
    private readonly ThrowAwayFolder _folder = new();

    [Fact]
    public void The_animation_shows_the_command_of_the_README_and_its_output()
    {
        Assert.Equal(0, Record("echo 'killed <a> & waiting'; echo '  0 rows lost' >&2").ExitCode);

        XNamespace svg = "http://www.w3.org/2000/svg";
        string[] lines = [.. XElement.Parse(_folder.Read("drill.svg")).Elements(svg + "text").Select(static text => text.Value)];
        Assert.Contains(lines[0], File.ReadLines(Path.Combine(Repository.Root, "README.md")));
        Assert.Equal(["killed <a> & waiting", "  0 rows lost"], lines[1..]);
    }

    [Fact]
    public void A_failed_drill_leaves_the_animation_unchanged()
    {
        _folder.Write("drill.svg", "previous");

        (int exitCode, string output) = Record("echo '1 row lost'; exit 3");

        Assert.Equal((1, "previous"), (exitCode, _folder.Read("drill.svg")));
        Assert.Contains("the drill failed with exit code 3", output, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private (int ExitCode, string Output) Record(string drill)
    {
        _folder.Write("hapg", $"#!/bin/sh\n{drill}\n");
        string recorder = Path.Combine(Repository.Root, "build", "record_drill.py");
        return _folder.Execute("bash", "-c", """chmod +x hapg && PATH=$PWD:$PATH python3 "$0" drill.svg 2>&1""", recorder);
    }
}
