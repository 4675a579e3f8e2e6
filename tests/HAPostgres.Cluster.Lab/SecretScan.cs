using System.Text;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Looks for passwords and keys where none may be. Each look also finds something that is known to be there.</summary>
internal sealed class SecretScan(Lab lab, ClusterTopology topology)
{
    private IEnumerable<string> Hosts => topology.Hosts.Select(static h => h.Name);

    /// <param name="processes">The result of <see cref="ProcessListsDuring"/>.</param>
    public async Task AssertNowhere(string processes, IReadOnlyList<string> secrets)
    {
        AssertNotIn(processes, "pgbouncer.ini", secrets);
        await AssertNotAtEngines(secrets);
        await AssertNotOnDisks(secrets);
    }

    /// <summary>All command lines that were seen while the work went on. Those of the lab's containers are among this machine's.</summary>
    public static async Task<string> ProcessListsDuring(Task work)
    {
        HashSet<string> seen = [];
        while (!work.IsCompleted)
        {
            foreach (string process in Directory.EnumerateDirectories("/proc").Where(static d => char.IsAsciiDigit(d[^1])))
            {
                try
                {
                    seen.Add(File.ReadAllText($"{process}/cmdline"));
                }
                catch (IOException)
                {
                    // It has ended.
                }
            }
            await Task.Delay(100);
        }
        await work;
        return string.Join('\n', seen);
    }

    public static void AssertNotIn(string seen, string known, IEnumerable<string> passwords)
    {
        Assert.Contains(known, seen, StringComparison.Ordinal);
        foreach (string form in passwords.SelectMany(static p => new[] { p, Convert.ToBase64String(Encoding.ASCII.GetBytes(p)) }))
            Assert.False(seen.Contains(form, StringComparison.Ordinal), $"a password is shown beside {known}");
    }

    /// <summary>What whoever may ask an engine sees: specifications with their environments, configs, logs, processes.</summary>
    public async Task AssertNotAtEngines(IReadOnlyList<string> passwords)
    {
        const string Look = """
            docker ps -aq | xargs -r docker inspect
            docker ps -aq | xargs -rn1 docker logs 2>&1
            docker image ls -q | xargs -r docker image inspect
            docker node ps -q self | xargs -r docker inspect --type task
            docker service ls -q | xargs -r docker service inspect
            docker config ls -q | xargs -r docker config inspect --pretty
            docker secret ls -q | xargs -r docker secret inspect
            ps axww -o args
            """;
        foreach (string host in Hosts)
            AssertNotIn(await Seen(host, Look), "superuser_password", passwords);
    }

    /// <summary>Searches the engine, data and repository files that are newer than the swarm.</summary>
    private async Task AssertNotOnDisks(IReadOnlyList<string> passwords)
    {
        const string Planted = "/var/lib/docker/planted";
        const string CreationTime = "{{.Swarm.Cluster.CreatedAt.Unix}}";
        foreach (string host in Hosts)
        {
            string directories = string.Join(' ', Runtime.Hosts.HostNeeds.Directories(topology, host).Select(static d => d.Path));
            // Mounts below them are the containers' secrets and scratch space, which are in memory.
            string found = await Seen(
                host,
                $"""
                echo "{passwords[0]}" >{Planted}
                created=$(docker info --format '{CreationTime}')
                find {directories} /var/lib/docker -xdev -ignore_readdir_race -type f -newermt "@$created" -print0 |
                  LC_ALL=C xargs -0 grep --files-with-matches --fixed-strings -e {string.Join(" -e ", passwords)}
                rm {Planted}
                """
            );
            Assert.Equal(Planted, found.Trim());
        }
    }

    /// <summary>No command of the script may fail, but for a container or file that has gone since it was listed.</summary>
    private async Task<string> Seen(string host, string script) =>
        (await lab.Exec(host, "bash", "-c", $"{{ {script}\n}} 2>/run/look; ! grep -vi 'no such' /run/look")).Succeeded().Output;
}
