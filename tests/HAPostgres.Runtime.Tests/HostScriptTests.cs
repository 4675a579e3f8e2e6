using System.Diagnostics;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Probes;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The real jobs that act on a host's directories, with a scratch directory in place of /host.</summary>
public sealed class HostScriptTests : IDisposable
{
    private static readonly MemberDirectory s_directory = new("patroni-a", "/srv/a");

    private readonly string _host = Directory.CreateTempSubdirectory("hapg-host").FullName;

    public HostScriptTests() =>
        Assert.SkipUnless(
            !OperatingSystem.IsWindows() && Environment.IsPrivilegedProcess,
            "the jobs give directories to uid 999, which root alone can do"
        );

    private string Member => Path.Combine(_host, "srv/a");

    public void Dispose() => Directory.Delete(_host, recursive: true);

    [Fact]
    public async Task A_missing_directory_is_made_private_and_marked_and_a_second_run_changes_nothing()
    {
        Assert.Null((await Prepare()).Code);
        Assert.Equal(
            "cluster=orders\nmember=patroni-a\n",
            await File.ReadAllTextAsync(Path.Combine(Member, ".hapostgres"), TestContext.Current.CancellationToken)
        );
        Assert.True(await Probe() is { Content: "empty", Owner: "999:999:700" });
        Assert.Null((await Prepare()).Code);
        Assert.Equal(new("orders", "patroni-a"), (await Probe()).Mark);
    }

    [Fact]
    public async Task An_empty_file_system_is_taken()
    {
        Directory.CreateDirectory(Path.Combine(Member, "lost+found"));
        // By the lock and by the watch over a disk that hangs.
        File.WriteAllText(Path.Combine(Member, ".hapostgres.lock"), "");
        File.WriteAllText(Path.Combine(Member, ".hapostgres.page"), "");
        Assert.Equal("empty", (await Probe()).Content);
        Assert.Null((await Prepare()).Code);
        Assert.True(File.Exists(Path.Combine(Member, ".hapostgres")));
    }

    [Fact]
    public async Task A_directory_with_anything_in_it_is_left_as_it_is()
    {
        Directory.CreateDirectory(Member);
        File.WriteAllText(Path.Combine(Member, "notes.txt"), "mine");
        UnixFileMode mode = OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(Member);
        Assert.Contains("notes.txt", (await Prepare()).Error, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(Member, ".hapostgres")));
        Assert.Equal(mode, OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(Member));
        Assert.Equal(["notes.txt"], (await Probe()).Others);

        Assert.Contains("no mark", Assert.Single((await Delete()).Errors), StringComparison.Ordinal);
        Assert.Equal("mine", await File.ReadAllTextAsync(Path.Combine(Member, "notes.txt"), TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_recognized_directory_gets_its_mark_and_keeps_its_data()
    {
        Directory.CreateDirectory(Path.Combine(Member, "data"));
        File.WriteAllText(Path.Combine(Member, "data/PG_VERSION"), "17\n");
        File.WriteAllText(Path.Combine(Member, "data/postgresql.conf"), "cluster_name = 'orders'\n");
        Assert.True(await Probe() is { Content: "postgres", Version: "17", Cluster: "orders" });
        Assert.Equal("failed", (await Prepare()).Code);
        Assert.Null((await Prepare(recognized: s_directory)).Code);
        Assert.True(File.Exists(Path.Combine(Member, "data/PG_VERSION")));
    }

    [Fact]
    public async Task A_second_cluster_neither_takes_nor_deletes_what_is_marked()
    {
        await Prepare();
        File.WriteAllText(Path.Combine(Member, "data"), "");
        foreach ((string cluster, string member) in new[] { ("stock", "patroni-a"), ("orders", "patroni-b") })
        {
            const string Owner = "belongs to cluster=orders member=patroni-a";
            MemberDirectory[] directories = [s_directory with { Member = member }];
            Assert.Contains(Owner, (await Run(new HostPreparation(directories, []), cluster)).Error, StringComparison.Ordinal);
            DataRemover.Response deleted = (await Run(new DataRemover.Request([], directories), cluster)).Value;
            Assert.Contains(Owner, Assert.Single(deleted.Errors), StringComparison.Ordinal);
        }
        Assert.True(File.Exists(Path.Combine(Member, "data")));
    }

    [Fact]
    public async Task What_is_marked_is_deleted_and_what_is_gone_is_no_error()
    {
        await Prepare();
        Directory.CreateDirectory(Path.Combine(Member, "data/base"));
        File.WriteAllText(Path.Combine(Member, "data/base/1"), "");
        Assert.True(await Delete() is { Directories: ["/srv/a"], Errors: [] });
        Assert.False(Directory.Exists(Member));
        Assert.True(await Delete() is { Directories: [], Errors: [] });
    }

    /// <summary>Of a member whose host was cut off, a container may still run that nobody sees.</summary>
    [Fact]
    public async Task A_directory_that_a_container_holds_is_not_deleted()
    {
        await Prepare();
        File.WriteAllText(Path.Combine(Member, "data"), "");
        File.WriteAllText(Path.Combine(Member, ".hapostgres.lock"), "patroni-a on node1");
        using Process holder = Process.Start(
            new ProcessStartInfo("bash", ["-c", "exec 9<\"$1\"; flock 9; echo held; read -r", "bash", Member])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        Assert.Equal("held", await holder.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
        Assert.Contains("/srv/a is still in use by patroni-a on node1", Assert.Single((await Delete()).Errors), StringComparison.Ordinal);
        Assert.True(File.Exists(Path.Combine(Member, "data")));

        holder.StandardInput.Close();
        await holder.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Empty((await Delete()).Errors);
        Assert.False(Directory.Exists(Member));
    }

    [Fact]
    public async Task The_facts_contain_the_disks_of_existing_directories()
    {
        await Prepare();
        HostFacts.Response facts = (await Run(new HostFacts.Request(["/srv/a", "/srv/b"], [], [], 0))).Value;
        Assert.Equal("/srv/a", Assert.Single(facts.Disks).Path);
        Assert.InRange(facts.Disks[0].Space, 1, 100);
    }

    private Task<AgentResult<Done>> Prepare(params MemberDirectory[] recognized) => Run(new HostPreparation([s_directory], recognized));

    private async Task<DataRemover.Response> Delete() => (await Run(new DataRemover.Request([], [s_directory]))).Value;

    private async Task<DirectoryState> Probe() =>
        Assert.Single((await Run(new HostProbe.Request([], [], [s_directory.Path]))).Value.Directories);

    private Task<AgentResult<T>> Run<T>(IAgentRequest<T> request, string cluster = "orders") =>
        LocalAgent.RunAsync(request, LocalAgent.Host(_host), cluster);
}
