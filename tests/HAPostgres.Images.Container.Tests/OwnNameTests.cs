namespace HAPostgres.Images.Tests;

/// <summary>
/// What health checks make of the answers to their own name. The answers are made up; those of a swarm are in NamelessTaskTests.
/// </summary>
public class OwnNameTests
{
    private const string Own = "echo '10.0.3.6        STREAM member'";
    private const string None = "exit 2";

    [LongTheory]
    [InlineData("0 0 0 0", Own, Own)]
    [InlineData("0 0 1 1", None, None)]
    [InlineData("0 0 1 0", None, Own)]
    // Once is enough: Swarm takes the name away from a task that stops.
    [InlineData("0 0 0 0", Own, None)]
    // Those of earlier tasks.
    [InlineData("0 0 1 1", "echo '10.0.3.60       STREAM member'", "echo '110.0.3.6       STREAM member'")]
    [InlineData("0 0 0 0", $"echo '10.0.3.7        STREAM member'; {Own}", None)]
    // Silence says nothing, neither way.
    [InlineData("0 0 0 1", "exec sleep 10", None)]
    public async Task A_task_is_unhealthy_while_Swarm_has_never_known_its_name(string expected, string third, string fourth) =>
        Assert.Equal(expected, await Checks([None, None, third, fourth]));

    [Fact]
    public async Task A_container_without_the_engines_name_server_needs_no_name() =>
        Assert.Equal("0 0 0 0", await Checks([None, None, None, None], nameServer: "127.0.0.1"));

    [Fact]
    public async Task A_container_that_cannot_tell_its_addresses_is_not_judged() =>
        Assert.Equal("0 0 0 0", await Checks([None, None, None, None], hostname: "exit 1"));

    [Fact]
    public async Task A_container_without_shared_memory_cannot_count_its_checks_and_is_not_judged() =>
        Assert.Equal("0 0 0 0", await Checks([None, None, None, None], ipc: "none"));

    [LongTheory]
    [InlineData("etcd")]
    [InlineData("haproxy")]
    [InlineData("metrics")]
    [InlineData("patroni")]
    [InlineData("pgbouncer")]
    [InlineData("prometheus")]
    public async Task The_health_check_of_every_image_ends_with_it(string image)
    {
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/{image}:{ProductVersion.Text}{(image == "patroni" ? "-pg17" : "")}",
            "set -e; type getent hostname timeout; source <(tail -n 2 /usr/local/bin/healthcheck); ls /dev/shm",
            new Dictionary<string, string> { ["/etc/resolv.conf"] = "nameserver 127.0.0.11\n" },
            "--read-only",
            "--entrypoint",
            "env"
        );

        Assert.True(code == 0, output);
        Assert.EndsWith("\nhapostgres-name-1\n", output, StringComparison.Ordinal);
    }

    /// <param name="answers">What getent does, for one check after the other.</param>
    /// <param name="nameServer">In /etc/resolv.conf.</param>
    /// <param name="hostname">What that program does.</param>
    /// <param name="ipc">Docker's IPC mode; with "none" there is no /dev/shm.</param>
    /// <returns>Their exit codes.</returns>
    private static async Task<string> Checks(
        string[] answers,
        string nameServer = "127.0.0.11",
        string hostname = "echo 10.0.2.11 10.0.3.6",
        string ipc = "private"
    )
    {
        Dictionary<string, string> files = answers.Index().ToDictionary(static a => $"/answers/{a.Index}", static a => a.Item);
        files["/etc/resolv.conf"] = $"nameserver {nameServer}\n";
        files["/hostname"] = hostname;
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/haproxy:{ProductVersion.Text}",
            """
            PATH=/tmp:$PATH
            cat /hostname >/tmp/hostname
            for answer in /answers/*; do
              cat "$answer" >/tmp/getent
              chmod +x /tmp/getent /tmp/hostname
              bash -euo pipefail -c 'source /usr/local/bin/own-name; require_own_name' >/dev/null
              echo "ended $?"
            done
            """,
            files,
            "--ipc",
            ipc
        );
        Assert.True(code == 0, output);
        return string.Join(
            ' ',
            output.Split('\n').Where(static l => l.StartsWith("ended ", StringComparison.Ordinal)).Select(static l => l["ended ".Length..])
        );
    }
}
