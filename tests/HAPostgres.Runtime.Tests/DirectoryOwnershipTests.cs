using Docker.DotNet.Models;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What setup takes over, as the probe of a host tells it.</summary>
public sealed class DirectoryOwnershipTests
{
    private const string Path = "/var/lib/patroni/a";

    private static readonly DirectoryState s_postgres = new(Path, "postgres", "17", "orders", "7301", "999:999:700");
    private static readonly DirectoryMark s_mark = new("orders", "patroni-a");

    [Theory]
    [InlineData("missing", "", false)]
    [InlineData("empty", "0:0:755", false)]
    [InlineData("used", "999:999:700", true)]
    public void A_missing_an_empty_and_a_marked_directory_are_taken(string content, string owner, bool marked) =>
        Check(new(Path, content, "", "", "", owner) { Mark = marked ? s_mark : null }, labelled: false);

    [Fact]
    public void What_an_older_setup_left_is_recognized_and_gets_its_mark()
    {
        Check(s_postgres, labelled: true);
        HostState state = Host(s_postgres);
        Assert.Equal(new("patroni-a", Path), Assert.Single(DirectoryOwnership.Recognized(Example.Topology, "a", state)));
        Assert.Equal(new("patroni-a", Path), Assert.Single(DirectoryOwnership.Wanting(Example.Topology, "a", state)));
        Assert.Empty(DirectoryOwnership.Wanting(Example.Topology, "a", Host(s_postgres with { Mark = s_mark })));
    }

    [Theory]
    [InlineData("used", "", "0:0:755", "notes.txt", true, "notes.txt")]
    [InlineData("used", "", "0:0:755", null, true, "0:0:755")]
    [InlineData("postgres", "orders", "999:999:700", "backups", true, "backups")]
    [InlineData("postgres", "", "999:999:700", null, true, "cluster_name")]
    [InlineData("postgres", "orders", "1000:1000:700", null, true, "1000:1000:700")]
    [InlineData("postgres", "orders", "999:999:700", null, false, "label")]
    public void Anything_else_is_refused_unless_the_operator_names_the_member(
        string content,
        string cluster,
        string owner,
        string? other,
        bool labelled,
        string why
    )
    {
        DirectoryState probe = s_postgres with
        {
            Content = content,
            Cluster = cluster,
            Owner = owner,
            Others = other is null ? [] : [other],
        };
        DeployException refused = Assert.Throws<DeployException>(() => Check(probe, labelled));
        Assert.Contains(why, refused.Message, StringComparison.Ordinal);
        Assert.Contains("--take-data patroni-a", refused.Remedy, StringComparison.Ordinal);
        Check(probe, labelled, "patroni-a");
    }

    [Theory]
    [InlineData("stock", "patroni-a")]
    [InlineData("orders", "patroni-b")]
    public void The_mark_of_another_is_refused_whatever_the_operator_says(string cluster, string member)
    {
        DirectoryState probe = s_postgres with { Mark = new(cluster, member) };
        DeployException refused = Assert.Throws<DeployException>(() => Check(probe, labelled: true, "patroni-a"));
        Assert.Contains($"member {member} of cluster '{cluster}'", refused.Message, StringComparison.Ordinal);
        Assert.Single(DirectoryOwnership.Unmarked(Example.Topology, States(probe)));
    }

    [Fact]
    public void Only_what_is_marked_may_be_deleted()
    {
        Assert.Equal(["/var/lib/patroni/a on a"], DirectoryOwnership.Unmarked(Example.Topology, States(s_postgres)));
        Assert.Empty(DirectoryOwnership.Unmarked(Example.Topology, States(s_postgres with { Mark = s_mark })));
        Assert.Empty(DirectoryOwnership.Unmarked(Example.Topology, States(new(Path, "empty", "", "", "", "0:0:755"))));
    }

    [Fact]
    public void A_member_that_the_manifest_does_not_have_is_named() =>
        Assert.Contains(
            "patroni-x",
            Assert.Throws<DeployException>(() => Check(s_postgres, true, "patroni-x")).Message,
            StringComparison.Ordinal
        );

    private static void Check(DirectoryState probe, bool labelled, params string[] taken) =>
        DirectoryOwnership.Check(Example.Topology, new Dictionary<string, SwarmNode> { ["a"] = Node(labelled) }, States(probe), taken);

    private static Dictionary<string, HostState> States(DirectoryState probe) => new() { ["a"] = Host(probe) };

    private static HostState Host(DirectoryState probe) => new(true, [], [], [probe], []);

    private static SwarmNode Node(bool labelled) =>
        new(
            "id",
            "a",
            "198.51.100.1",
            true,
            "active",
            true,
            false,
            0,
            default,
            "",
            1,
            new NodeUpdateParameters { Labels = labelled ? new Dictionary<string, string> { ["orders.patroni"] = "a" } : [] }
        );
}
