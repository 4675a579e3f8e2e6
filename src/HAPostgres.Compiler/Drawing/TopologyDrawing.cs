using System.Globalization;
using System.Xml.Linq;

namespace HAPostgres;

/// <summary>The cluster in SVG, with the ways of connections and of replication: hosts side by side, or one below the other.</summary>
internal sealed class TopologyDrawing
{
    /// <summary>The room in which arrows run.</summary>
    private const double Lane = 40;

    private const double Margin = 16;

    private const string Style = """
        .title{font-weight:600}
        text{fill:#1c2430}.detail{fill:#465264}
        .ground{fill:#fff}.card{fill:#f5f7f9;stroke:#c3cad4}
        .box{fill:#fff;stroke:#7d8898}.leads{fill:#dcebfd;stroke:#1f5fa8;stroke-width:3}
        .fault{fill:#fdeceb;stroke:#b3261e;stroke-width:3}.unseen{fill:#eee;stroke:#666;stroke-dasharray:6 4}
        path{fill:none}.client{stroke:#7d8898}.replication{stroke:#1f5fa8;stroke-width:2.5}
        .client-head{fill:#7d8898}.replication-head{fill:#1f5fa8}
        @media (prefers-color-scheme:dark){
        text{fill:#e8ebf0}.detail{fill:#b9c2cf}
        .ground{fill:#14181f}.card{fill:#1c222b;stroke:#3b4554}
        .box{fill:#242c37;stroke:#7d8898}.leads{fill:#17365a;stroke:#7db4f0}
        .fault{fill:#4a1d1b;stroke:#f2a19b}.unseen{fill:#2a2a2a;stroke:#aaa}
        .replication{stroke:#7db4f0}.replication-head{fill:#7db4f0}
        }
        """;

    private static readonly XNamespace s_svg = "http://www.w3.org/2000/svg";

    /// <summary>From what clients reach first down to what nobody outside reaches.</summary>
    private static readonly ServiceRole[] s_rows =
    [
        ServiceRole.PgBouncer,
        ServiceRole.HAProxy,
        ServiceRole.Patroni,
        ServiceRole.Etcd,
        ServiceRole.Backup,
    ];

    private readonly bool _stacked;
    private readonly List<XElement> _cards = [];
    private readonly List<XElement> _arrows = [];
    private readonly List<XElement> _boxes = [];
    private readonly List<Box> _proxies = [];
    private readonly Dictionary<string, Box> _members = [];

    private TopologyDrawing(bool stacked) => _stacked = stacked;

    /// <param name="stacked">Hosts one below the other, for a narrow screen.</param>
    /// <returns>A document that ends with a line feed.</returns>
    public static string Render(ClusterTopology topology, DrawnState state, bool stacked) =>
        new TopologyDrawing(stacked).Draw(topology, state);

    private string Draw(ClusterTopology topology, DrawnState state)
    {
        ILookup<string, PlacedService> placed = topology.PlacedByHost();
        HostCard[] cards = [.. topology.Hosts.Select(h => HostCard.Of(topology, state, h, placed[h.Name]))];
        double left = _stacked ? Lane : Margin;
        double width = _stacked ? HostCard.Width : (cards.Length * (HostCard.Width + Margin)) - Margin;
        DrawnBlock clients = new("Applications", [$"on the network {topology.Networks.Application}, or through any host"], width, null);
        double y = Margin + Add(_boxes, clients, new Box(left, Margin, width, clients.Height), "card");
        double top = y + Lane / 2;
        for (int i = 0; i < (_stacked ? 1 : cards.Length); i++)
        {
            if (cards[i].Header.Works)
                Arrow("client", Line(left + (i * (HostCard.Width + Margin)) + (HostCard.Width / 2), y, top));
        }
        y = top;
        foreach (HostCard[] row in _stacked ? cards.Select(static c => new[] { c }) : [cards])
            y = Place(row, left, y) + Margin;
        Connect(topology, state);
        DrawnBlock caption = new(
            "",
            [$"{state.Caption}Thin arrows: connections from PgBouncer and HAProxy to the leader. Thick arrows: replication."],
            width,
            null
        );
        y += Add(_boxes, caption, new Box(left, y - DrawnBlock.LineHeight, width, caption.Height), "");
        return Document(topology.Name, (2 * left) + width, y).ToString(SaveOptions.None).Replace("\r\n", "\n") + "\n";
    }

    private XElement Document(string name, double width, double height) =>
        new(
            s_svg + "svg",
            new XAttribute("viewBox", $"0 0 {Text(width)} {Text(height)}"),
            new XAttribute("width", Text(width)),
            new XAttribute("height", Text(height)),
            new XAttribute("font-family", "system-ui, sans-serif"),
            new XAttribute("font-size", Text(DrawnText.Size)),
            new XElement(s_svg + "title", name),
            new XElement(s_svg + "style", Style),
            new XElement(s_svg + "defs", Head("client"), Head("replication")),
            Rectangle(new Box(0, 0, width, height), "ground", 0),
            _cards,
            _arrows,
            _boxes
        );

    /// <summary>Draws hosts side by side, with the boxes of a role on one line.</summary>
    /// <returns>Where they end.</returns>
    private double Place(HostCard[] row, double left, double top)
    {
        double y = top + row.Max(static c => c.Header.Height) + (HostCard.Gap / 2);
        foreach (ServiceRole role in s_rows.Where(r => row.Any(c => c.Of(r).Any())))
        {
            double height = row.SelectMany(c => c.Of(role)).Max(static s => s.Block.Height);
            for (int i = 0; i < row.Length; i++)
            {
                double next = y;
                foreach (DrawnService service in row[i].Of(role))
                {
                    Box box = new(
                        left + (i * (HostCard.Width + Margin)) + HostCard.Padding,
                        next,
                        HostCard.Width - (2 * HostCard.Padding),
                        height
                    );
                    Add(_boxes, service.Block, box, "box");
                    next += height + HostCard.Gap;
                    if (role == ServiceRole.HAProxy && service.Block.Works)
                        _proxies.Add(box);
                    else if (role == ServiceRole.Patroni)
                        _members[service.Name] = box;
                }
            }
            // Arrows run below proxies and members, or beside a host that stands alone.
            y +=
                (row.Max(c => c.Of(role).Count()) * (height + HostCard.Gap))
                + (!_stacked && role is ServiceRole.HAProxy or ServiceRole.Patroni ? Lane - HostCard.Gap : 0);
        }
        for (int i = 0; i < row.Length; i++)
        {
            Box card = new(left + (i * (HostCard.Width + Margin)), top, HostCard.Width, y - top);
            _cards.Add(Rectangle(card, "card", 8));
            Add(_boxes, row[i].Header, card with { Height = row[i].Header.Height }, row[i].Header.Works ? "" : "box");
        }
        return y;
    }

    private void Connect(ClusterTopology topology, DrawnState state)
    {
        if (state.Leader is null || !_members.TryGetValue(state.Leader, out Box? leader))
            return;
        foreach (Box proxy in _proxies)
            Arrow(
                "client",
                _stacked
                    ? Curve(proxy.X, proxy.Middle, leader.X, leader.Middle, -Lane, 0, 0)
                    : Curve(proxy.Center, proxy.Bottom, leader.Center, leader.Y, 0, Lane / 2, -Lane / 2)
            );
        foreach (string replica in state.Receiving.Where(_members.ContainsKey))
        {
            string? other = topology.Patroni.Members.FirstOrDefault(m => m.Name == replica)?.ReplicateFrom;
            Box from = other is not null && other != replica && _members.TryGetValue(other, out Box? upstream) ? upstream : leader;
            Box to = _members[replica];
            Arrow(
                "replication",
                _stacked
                    ? Curve(from.Right, from.Middle, to.Right, to.Middle, Lane, 0, 0)
                    : Curve(from.Center, from.Bottom, to.Center, to.Bottom, 0, Lane, Lane)
            );
        }
    }

    /// <returns>The block's height.</returns>
    private static double Add(List<XElement> shapes, DrawnBlock block, Box box, string look)
    {
        double y = box.Y + 1;
        XElement group = new(s_svg + "g");
        if (look.Length > 0)
            group.Add(Rectangle(box, block.Look is null or DrawnLook.Works ? look : $"{block.Look}".ToLowerInvariant(), 6));
        foreach (
            (string line, string kind) in block.Title.Select(static l => (l, "title")).Concat(block.Lines.Select(static l => (l, "detail")))
        )
            group.Add(
                new XElement(
                    s_svg + "text",
                    new XAttribute("class", kind),
                    new XAttribute("x", Text(box.X + DrawnBlock.Inset)),
                    new XAttribute("y", Text(y += DrawnBlock.LineHeight)),
                    line
                )
            );
        shapes.Add(group);
        return block.Height;
    }

    private void Arrow(string kind, string path) =>
        _arrows.Add(
            new XElement(
                s_svg + "path",
                new XAttribute("class", kind),
                new XAttribute("d", path),
                new XAttribute("marker-end", $"url(#{kind})")
            )
        );

    private static XElement Head(string kind) =>
        new(
            s_svg + "marker",
            new XAttribute("id", kind),
            new XAttribute("viewBox", "0 0 8 8"),
            new XAttribute("refX", "8"),
            new XAttribute("refY", "4"),
            new XAttribute("markerWidth", "9"),
            new XAttribute("markerHeight", "9"),
            new XAttribute("markerUnits", "userSpaceOnUse"),
            new XAttribute("orient", "auto"),
            new XElement(s_svg + "path", new XAttribute("class", $"{kind}-head"), new XAttribute("d", "M0 0L8 4L0 8z"))
        );

    private static XElement Rectangle(Box box, string look, double corner) =>
        new(
            s_svg + "rect",
            new XAttribute("class", look),
            new XAttribute("x", Text(box.X)),
            new XAttribute("y", Text(box.Y)),
            new XAttribute("width", Text(box.Width)),
            new XAttribute("height", Text(box.Height)),
            new XAttribute("rx", Text(corner))
        );

    private static string Line(double x, double from, double to) => $"M{Text(x)} {Text(from)}V{Text(to)}";

    /// <param name="aside">How far both ends are pulled to the right.</param>
    /// <param name="down">How far the first end is pulled down.</param>
    /// <param name="alsoDown">How far the other end is.</param>
    private static string Curve(double x1, double y1, double x2, double y2, double aside, double down, double alsoDown) =>
        $"M{Text(x1)} {Text(y1)}C{Text(x1 + aside)} {Text(y1 + down)} {Text(x2 + aside)} {Text(y2 + alsoDown)} {Text(x2)} {Text(y2)}";

    private static string Text(double value) => value.ToString("0.#", CultureInfo.InvariantCulture);

    private sealed record Box(double X, double Y, double Width, double Height)
    {
        public double Right => X + Width;

        public double Bottom => Y + Height;

        public double Center => X + (Width / 2);

        public double Middle => Y + (Height / 2);
    }
}
