using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres.Cluster.Hosts;

public sealed class CurrentDockerTests
{
    private const string OverSsh = "--host ssh://deploy@$HAPG_LAB_SUBNET.11";

    [LongFact]
    public async Task Images_from_BuildKit_run_on_engines_with_the_containerd_store()
    {
        await using OperatorShell shell = new();
        shell.Lab.Environment["HAPG_LAB_SUITE"] = "forky";
        await shell.Render();
        await shell.Lab.Up();
        await shell.Bash("enable_ssh; tests/lab/buildkit.sh $work up; on node1 docker info", "io.containerd.snapshotter");

        await shell.Bash($"hapg up --yes {OverSsh}; hapg backup; hapg switchover --yes; hapg doctor; hapg plan");

        // Without SSH, only a job can add the full name to an image that was loaded under its short name.
        await shell.Bash(
            $$"""
            image={{shell.Topology.HAProxy.Image}}
            on node2 docker tag $image ${image#*/}
            on node2 docker image rm --force $image
            PATH=${PATH#*:} hapg setup --yes
            on node2 docker image inspect --format present $image
            """
        );
        await LoadFromAnotherBuilder(shell);
    }

    /// <summary>The remote driver keeps its results in the cache, like the container driver of most CI systems.</summary>
    private static Task<string> LoadFromAnotherBuilder(OperatorShell shell) =>
        shell.Bash(
            """
            build/packages.sh --why "to serve a remote builder" socat
            socat UNIX-LISTEN:$work/builder.sock,fork EXEC:'docker buildx dial-stdio' &>/dev/null &
            trap "kill $!" EXIT
            docker buildx create --name remote --driver remote unix://$work/builder.sock
            BUILDX_BUILDER=remote $artifacts/images/build.sh --tag remote haproxy
            docker run --rm --network none --entrypoint haproxy hapostgres/haproxy:remote -v
            """,
            "HAProxy version"
        );

    [LongFact]
    public async Task A_failed_build_shows_its_cause_and_keeps_its_log()
    {
        const string Cause = "Package 'perl' has no installation candidate|Unable to locate package";
        await using OperatorShell shell = new();
        await shell.Render();
        await shell.Lab.Up();
        await shell.Bash(
            """
            enable_ssh
            tests/lab/buildkit.sh $work up
            docker build --network none --tag debian:trixie-slim - <<<$'FROM debian:trixie-slim\nRUN rm /etc/apt/sources.list.d/*'
            """
        );

        foreach (string command in (string[])[$"hapg setup --yes {OverSsh}", "$artifacts/images/build.sh haproxy"])
        {
            string output = await shell.Bash($"TMPDIR=$work fails {command}", Cause);
            Assert.DoesNotContain(">>>", output, StringComparison.Ordinal);
            await shell.Bash($"cat {Regex.Match(output, @"log is in (\S+)\.\s").Groups[1]}", "load build definition", Cause, ">>>");
        }
    }
}
