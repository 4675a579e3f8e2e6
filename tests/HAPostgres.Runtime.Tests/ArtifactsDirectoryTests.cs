using System.Security.Cryptography;
using HAPostgres.Artifacts;
using HAPostgres.Artifacts.Writing;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What is deployed is rendered anew: files that say something else are told, and never taken.</summary>
public sealed class ArtifactsDirectoryTests : IDisposable
{
    private readonly ArtifactsDirectory _artifacts = new(Directory.CreateTempSubdirectory("hapg").FullName);
    private readonly StringWriter _said = new();

    public ArtifactsDirectoryTests() => ArtifactWriter.Write(_artifacts.FullPath, ArtifactRenderer.Render(Example.Topology));

    public void Dispose()
    {
        Directory.Delete(_artifacts.FullPath, recursive: true);
        _said.Dispose();
    }

    [Fact]
    public void What_was_rendered_is_accepted_beside_files_of_the_operator()
    {
        File.WriteAllText(_artifacts.File("notes.txt"), "mine");
        Check(Example.Topology);
        Assert.Equal("", _said.ToString());
    }

    [Fact]
    public void All_edited_files_are_named_with_what_to_do_instead()
    {
        File.AppendAllText(_artifacts.StackPath, " ");
        File.AppendAllText(_artifacts.File("haproxy/haproxy.cfg"), " ");
        DeployException refused = Refused(Example.Topology);
        Assert.Contains($"{_artifacts.StackPath}, {_artifacts.File("haproxy/haproxy.cfg")}", refused.Message, StringComparison.Ordinal);
        Assert.Contains("dotnet build", refused.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_program_of_another_topology_is_refused()
    {
        ClusterTopology other = Example.Topology with { Name = "billing" };
        DeployException refused = Refused(other);
        Assert.Contains("do not match", refused.Message, StringComparison.Ordinal);
        Assert.Contains("dotnet build", refused.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Files_that_another_version_rendered_are_told()
    {
        // Each version can compute another digest for the same topology.
        string stack = File.ReadAllText(_artifacts.StackPath).Replace(TopologyDigest.Of(Example.Topology), "0f", StringComparison.Ordinal);
        Rendered(stack.Replace($"\"{ProductVersion.Full}\"", "\"0.0.9\"", StringComparison.Ordinal));
        Check(Example.Topology);
        Assert.Contains("HAPostgres 0.0.9", _said.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_stack_that_does_not_say_where_it_comes_from_is_refused()
    {
        Rendered("services: {}\n");
        Assert.Contains("which version", Refused(Example.Topology).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_the_hashes_nothing_is_known_and_so_nothing_is_accepted()
    {
        File.Delete(_artifacts.File(ArtifactSums.FileName));
        Assert.Contains(ArtifactSums.FileName, Refused(Example.Topology).Message, StringComparison.Ordinal);
    }

    /// <summary>As if the stack had been rendered so.</summary>
    private void Rendered(string stack)
    {
        string sums = _artifacts.File(ArtifactSums.FileName),
            before = Hash();
        File.WriteAllText(_artifacts.StackPath, stack);
        File.WriteAllText(sums, File.ReadAllText(sums).Replace(before, Hash(), StringComparison.Ordinal));

        string Hash() => Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(_artifacts.StackPath)));
    }

    private void Check(ClusterTopology topology) => _artifacts.Check(topology, new Reporter(false, _said, _said, redirected: true));

    private DeployException Refused(ClusterTopology topology)
    {
        DeployException refused = Assert.Throws<DeployException>(() => Check(topology));
        Assert.Equal(ExitCode.ArtifactsDoNotFit, refused.ExitCode);
        return refused;
    }
}
