using System.Text;
using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>
/// Runs the commands of the installation page and the tutorial in a new home directory. dotnet runs as an unprivileged user, the hosts
/// have no images, and they accept only SSH until the application starts.
/// </summary>
public partial class DeploymentTutorialTests
{
    private const string Application = "http://127.0.0.1:5080";

    private const string LabScript = "~/HAPostgres/tests/lab/lab.sh";

    /// <summary>No engine has images with this tag, so <c>up</c> must build them.</summary>
    private const string Tag = "quick-start";

    /// <summary>ssh ignores HOME, and the package cache may be in a directory that only root can enter.</summary>
    private const string Operator = """
        ~/HAPostgres/build/packages.sh --why "to reach the lab over SSH" openssh-client
        mkdir ~/.ssh ~/bin ~/fallback "$NUGET_PACKAGES"
        # Only the owner of a package cache can run the programs in it.
        find "$NUGET_FALLBACK_PACKAGES" -maxdepth 1 -name '*.crossgen2.*' -exec cp --recursive {} "$NUGET_PACKAGES" ';'
        ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
        printf '%s\n' "IdentityFile $HOME/.ssh/id_ed25519" "UserKnownHostsFile $HOME/.ssh/known_hosts" >~/.ssh/config
        printf '#!/bin/sh\nexec %s -F "$HOME/.ssh/config" "$@"\n' "$(command -v ssh)" >~/bin/ssh
        chmod +x ~/bin/ssh
        export PATH=~/bin:$PATH SHELL=/bin/sh
        operator=(unshare --mount --propagation private bash -ec '
          # Other processes delete temporary files meanwhile.
          find ~ -ignore_readdir_race -user root -exec chown --no-dereference nobody {} +
          mount --bind --read-only "$NUGET_FALLBACK_PACKAGES" ~/fallback
          NUGET_FALLBACK_PACKAGES=~/fallback exec setpriv --reuid nobody --regid nogroup --groups docker "$@" </dev/null' bash)
        """;

    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(40);

    [LongFact]
    public async Task Every_command_works_as_written()
    {
        ClusterTests.SkipUnlessWanted();
        Lab lab = ExampleSwarm.NewLab();
        DirectoryInfo home = Directory.CreateTempSubdirectory("hapostgres-home-");
        Dictionary<string, string> environment = new(lab.Environment)
        {
            ["HOME"] = home.FullName,
            // Packages that are on this machine are not fetched again; the product's own come from the page's folder.
            ["NUGET_FALLBACK_PACKAGES"] = UserPackages.Cache,
            ["NUGET_PACKAGES"] = Path.Combine(home.FullName, "packages"),
            ["MSBUILDDISABLENODEREUSE"] = "1",
        };
        try
        {
            ShellResult run = await Shell.Run("bash", ["-s"], s_bound, environment, Script());

            Assert.True(run.ExitCode == 0, run.Output);
            Assert.Contains("step 1 of 2: build images", run.Output, StringComparison.Ordinal);
            Assert.Contains("step 2 of 2: copy images to node1, node2, node3", run.Output, StringComparison.Ordinal);
            // Each of the lab's nodes reports the whole machine.
            if (GC.GetGCMemoryInfo().TotalAvailableMemoryBytes > 6L << 30)
                Assert.Contains("of memory instead of the declared 4GB", run.Output, StringComparison.Ordinal);
            Assert.Contains("1 | tea", run.Output, StringComparison.Ordinal);
            Assert.Contains("""{"item":"tea"}""", run.Output, StringComparison.Ordinal);
            TestContext.Current.TestOutputHelper?.WriteLine(run.Output);
        }
        finally
        {
            await lab.Down();
            home.Delete(recursive: true);
        }
    }

    /// <summary>The page's files are written and its commands run, in the page's order; the first one that fails ends it.</summary>
    private static string Script()
    {
        StringBuilder script = new(
            $"""
            set -eo pipefail
            trap 'kill $(jobs -p) 2>/dev/null || true' EXIT
            mkdir ~/HAPostgres
            git -C '{Repository.Root}' ls-files -z --cached --others --exclude-standard | tar -C '{Repository.Root}' --null --files-from - --create | tar -C ~/HAPostgres --extract
            cd ~
            ~/HAPostgres/build/base-image.sh trixie
            {Operator}

            """
        );
        foreach (Match part in Part().Matches(Page("installation.md") + Page("first-deployment.md")))
        {
            (string file, string text) = (part.Groups["file"].Value, part.Groups["text"].Value);
            script.AppendJoin(
                '\n',
                part.Groups["language"].Value switch
                {
                    "console" => text.Split('\n').Where(static line => line.StartsWith('$')).Select(static line => Run(line[2..])),
                    "diff" => [Insert(file, text.Split('\n'))],
                    _ => [$"cat >{file} <<'END OF FILE'\n{text}END OF FILE"],
                }
            );
            script.Append('\n');
        }
        return script.ToString();
    }

    private static string Page(string name) => File.ReadAllText(Path.Combine(Repository.Root, "docs", name));

    /// <summary>Applies a diff that has one context line and one added line.</summary>
    private static string Insert(string file, string[] diff) => $"sed -i '/{diff[0][1..]}/a {diff[1][1..]}' {file}";

    /// <summary>Prints a command, and runs it as the operator and with the addresses of the test's lab.</summary>
    private static string Run(string command) =>
        $"cat <<'END OF COMMAND'\n$ {command}\nEND OF COMMAND\n"
        + WithChecks(
            command.Split(' '),
            (command.StartsWith("dotnet ", StringComparison.Ordinal) ? "\"${operator[@]}\" " : "")
                + command.Replace("198.51.100", $"$({LabScript} env | sed -n 's/.*SUBNET=//p')", StringComparison.Ordinal)
        );

    /// <summary>Adds the test's conditions, and the waits and checks that the page leaves to its reader.</summary>
    private static string WithChecks(string[] words, string command) =>
        words switch
        {
            [.., "&"] => $"""
                {LabScript} firewall off
                {command}
                curl --silent --fail --retry 180 --retry-delay 1 --retry-connrefused {Application}/health
                """,
            [_, _, _, _, "--", "up", ..] => $$$"""
                sed -i '1a "images": { "tag": "{{{Tag}}}" },' deploy/cluster.hapg.json
                docker image ls --format '{{.Repository}}:{{.Tag}}' '*/hapostgres/*:{{{Tag}}}*' | xargs -r docker image rm --no-prune
                {{{LabScript}}} firewall on
                {{{command}}}
                """,
            [_, _, _, _, "--", "plan", ..] => $"code=0; {command} || code=$?; test $code = 2",
            [_, _, _, _, "--", "drill", ..] => $$"""
                while [ ! -e drilled ]; do
                  curl --silent --show-error --fail --json '{ "item": "coffee" }' --output /dev/null {{Application}}/orders
                  sleep 0.05
                done &
                {{command}}
                touch drilled
                wait $!
                """,
            _ => command,
        };

    [GeneratedRegex(@"(`(?<file>[\w./-]+)`:\n\n)?```(?<language>\w+)\n(?<text>.*?)```", RegexOptions.Singleline)]
    private static partial Regex Part();
}
