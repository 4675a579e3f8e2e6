using System.Globalization;
using System.Xml.Linq;
using Xunit;

namespace HAPostgres;

/// <summary>The drawing of the cluster; how it looks in real fonts is tried in a browser.</summary>
public class TopologyDrawingTests
{
    private static readonly XNamespace s_svg = "http://www.w3.org/2000/svg";

    /// <summary>As long as a name may be.</summary>
    private static readonly string s_long = new('m', 63);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Long_names_are_whole_and_in_lines_that_fit(bool stacked)
    {
        ClusterTopology topology = Compile($$"""{ "name": "orders", "hosts": ["{{s_long}}", "b", "c"] }""");
        XElement drawing = Draw(topology, DrawnState.Planned(topology), stacked);

        foreach (XElement group in drawing.Elements(s_svg + "g").Where(static g => g.Element(s_svg + "rect") is not null))
        {
            XElement box = group.Element(s_svg + "rect")!;
            foreach (XElement text in group.Elements(s_svg + "text"))
            {
                // Of the widest letter there is; the last line's foot stays inside, too.
                Assert.InRange(text.Value.Count(static c => c == 'm') * DrawnText.Size, 0, Number(box, "width"));
                Assert.InRange(Number(text, "y"), Number(box, "y"), Number(box, "y") + Number(box, "height") - 4);
            }
        }
        Assert.Contains(s_long, string.Concat(drawing.Descendants(s_svg + "text").Select(static t => t.Value)), StringComparison.Ordinal);
    }

    [Fact]
    public void Replication_leaves_the_leader_or_the_member_that_a_replica_streams_from()
    {
        ClusterTopology topology = Compile(
            """{ "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "members": ["a", "b", { "host": "c", "replicateFrom": "patroni-b" }] } }"""
        );
        string[] ways = [.. Arrows(Draw(topology, DrawnState.Planned(topology), stacked: false), "replication")];

        Assert.Equal(2, ways.Length);
        Assert.Equal(Ends(ways[0]).To, Ends(ways[1]).From);
        Assert.NotEqual(Ends(ways[0]).From, Ends(ways[1]).From);
    }

    [Fact]
    public void Without_a_known_leader_no_arrow_says_who_leads()
    {
        XElement drawing = Draw(Compile("""{ "name": "orders", "hosts": ["a", "b", "c"] }"""), new DrawnState(), stacked: false);

        Assert.Empty(Arrows(drawing, "replication"));
        Assert.DoesNotContain(drawing.Descendants(s_svg + "rect"), static r => r.Attribute("class")!.Value == "leads");
    }

    [Fact]
    public void No_connection_leaves_a_proxy_that_does_not_run()
    {
        ClusterTopology topology = Compile("""{ "name": "orders", "hosts": ["a", "b", "c"] }""");
        DrawnState state = DrawnState.Planned(topology);
        DrawnPart down = new("does not run", DrawnLook.Fault);
        DrawnState fault = state with { Parts = new Dictionary<(string, string), DrawnPart> { [("haproxy", "b")] = down } };

        Assert.Equal(6, Arrows(Draw(topology, state, stacked: false), "client").Count());
        Assert.Equal(5, Arrows(Draw(topology, fault, stacked: false), "client").Count());
    }

    [Fact]
    public void Text_of_a_server_stays_text()
    {
        ClusterTopology topology = Compile("""{ "name": "orders", "hosts": [{ "name": "a", "failureDomain": "rack-1" }, "b", "c"] }""");
        DrawnPart odd = new("</text><script>\u0001", DrawnLook.Fault);
        XElement drawing = Draw(
            topology,
            new DrawnState { Parts = new Dictionary<(string, string), DrawnPart> { [("", "a")] = odd } },
            stacked: true
        );

        Assert.Empty(drawing.Descendants(s_svg + "script"));
        Assert.Contains(drawing.Descendants(s_svg + "text"), static t => t.Value == "</text><script>?");
        Assert.Contains(drawing.Descendants(s_svg + "text"), static t => t.Value == "failure domain: rack-1");
    }

    private static ClusterTopology Compile(string manifest) =>
        ManifestCompiler.Compile(new ManifestFile("cluster.hapg.json", manifest)).Topology!;

    private static XElement Draw(ClusterTopology topology, DrawnState state, bool stacked) =>
        XElement.Parse(TopologyDrawing.Render(topology, state, stacked));

    private static IEnumerable<string> Arrows(XElement drawing, string kind) =>
        drawing.Elements(s_svg + "path").Where(p => p.Attribute("class")!.Value == kind).Select(static p => p.Attribute("d")!.Value);

    private static (string From, string To) Ends(string path)
    {
        string[] numbers = path.Split(['M', 'C', ' '], StringSplitOptions.RemoveEmptyEntries);
        return ($"{numbers[0]} {numbers[1]}", $"{numbers[^2]} {numbers[^1]}");
    }

    private static double Number(XElement element, string name) =>
        double.Parse(element.Attribute(name)!.Value, CultureInfo.InvariantCulture);
}
