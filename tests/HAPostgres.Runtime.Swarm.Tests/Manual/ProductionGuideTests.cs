using HAPostgres.Cluster.Hosts;
using Xunit;

namespace HAPostgres.Cluster.Manual;

/// <summary>Follows the guide to production on hosts that have no swarm, no images, no user and an empty disk.</summary>
public sealed class ProductionGuideTests : IAsyncDisposable
{
    /// <summary>Each host gets a second address as its public one. This machine can open no other connection than SSH to that.</summary>
    private const string ResetHosts = """
        enable_ssh
        rm $work/known_hosts
        tests/lab/lab.sh firewall on
        for number in 1 2 3; do
          on node$number bash -euc '
            docker swarm leave --force
            userdel --remove deploy
            ip address add $1.3$2/24 dev eth0
            iptables --insert INPUT --source $1.1 --destination $1.1$2 --protocol tcp --syn --dport 22 --jump DROP
            disk=$(findmnt --noheadings --output SOURCE /var/lib/patroni)
            # The loop device exists as long as a process has it open.
            exec 3<$disk
            sleep infinity &>/dev/null &
            umount /var/lib/patroni
            rmdir /var/lib/patroni
            wipefs --all $disk
            ln --symbolic $disk /run/data-disk' bash $HAPG_LAB_SUBNET $number
        done
        """;

    /// <summary>Installs the packages for a user who has a local Docker Engine.</summary>
    private const string Install = $"""
        engine=$(build/engine.sh status | cut -d , -f 1)
        cat >$work/session <<END
        export HOME=$work/home PATH=$work/home/.dotnet/tools:$PATH MSBUILDDISABLENODEREUSE=1
        export NUGET_PACKAGES=$work/packages NUGET_FALLBACK_PACKAGES=$cache DOTNET_ROOT=$(dirname $(readlink -f $(command -v dotnet)))
        cd
        END
        source $work/session
        unset DOCKER_HOST
        {UserPackages.Install}
        docker context create local --docker host=$engine
        docker context use local
        """;

    private readonly Lazy<OperatorShell> _shell = new();

    private OperatorShell Shell => _shell.Value;

    private string Subnet => Shell.Lab.Environment["HAPG_LAB_SUBNET"];

    public ValueTask DisposeAsync() => _shell.IsValueCreated ? Shell.DisposeAsync() : default;

    [LongFact]
    public async Task The_guide_works_as_written_and_shows_current_output()
    {
        Shell.Lab.Environment["HAPG_LAB_DISK"] = "6G";
        Shell.Variables["cache"] = UserPackages.Cache;
        await Task.WhenAll(Shell.Lab.Up(), UserPackages.Pack($"{Shell.Work}/home"));
        await Shell.Bash(Install);
        await Shell.Bash(ResetHosts);
        await using BucketServer bucket = await BucketServer.Start(Shell.Lab.ThisMachine);
        string receiverUrl = $"http://{Shell.Lab.ThisMachine}:19093/";
        using NotificationReceiver receiver = new(receiverUrl);
        Guide guide = NewGuide(receiverUrl);

        await PrepareServers(guide);
        Assert.Contains(" 0 Warning(s)", await guide.Follow("Write the manifest"), StringComparison.Ordinal);
        await guide.Follow("Deploy the cluster", until: "hapg up");
        Shell.Variables["ca"] = await bucket.ReadCa();
        await Shell.Bash(InSession("cd ~/.config/hapostgres/orders; mkdir tls; echo \"$ca\" >tls/backup-s3-ca.crt; cd -"));
        await guide.Follow("Deploy the cluster");
        await guide.Follow("Test the backups and the alerts");
        await ConnectApplication(guide);
        await guide.Follow("Run a drill");

        Assert.Contains(receiver.Requests, static r => r.StartsWith("/heartbeat ", StringComparison.Ordinal));
        Assert.Contains(receiver.Requests, static r => r.Contains("orders: TestNotification (critical)", StringComparison.Ordinal));
        await CheckFirewall();
        Assert.True(!guide.Problems.Any(), string.Join('\n', guide.Problems));
    }

    /// <summary>The directory and the exported variables persist between steps, as in the reader's shell.</summary>
    private static string InSession(string script) =>
        $$"""
            unset DOCKER_HOST HAPOSTGRES_SECRETS XDG_CONFIG_HOME
            unset -f hapg
            source $work/session
            {{script}}
            { export -p | grep -E '^declare -x (HOME|PATH|DOCKER_HOST|(NUGET|DOTNET|MSBUILD)\w+)='; echo "cd $PWD"; } >$work/session
            """;

    private Guide NewGuide(string receiverUrl) =>
        new(Shell, "production.md")
        {
            Operator = InSession,
            Values =
            {
                ["203.0.113.1"] = $"{Subnet}.3",
                [$"{Subnet}.21,{Subnet}.22"] = $"{Shell.Lab.ThisMachine},{FirewallProcedure.Client}",
                ["/dev/sdb"] = "/run/data-disk",
                ["PUBLIC_KEY"] = File.ReadAllText($"{Shell.Work}/key.pub").Trim(),
                // The lab's hosts have Docker already, and start it without systemd.
                ["apt-get update"] = "",
                ["apt-get install --yes"] = "dpkg-query --show",
                ["systemctl daemon-reload"] = "SYSTEMD_OFFLINE=1 systemctl daemon-reload",
                // The outside services.
                ["example-orders-backups"] = "backups",
                ["\"s3.eu-central-1.amazonaws.com\""] = $"\"{Shell.Lab.ThisMachine}:9000\", \"pathStyle\": true, \"ownAuthority\": true",
                ["SECRET_ACCESS_KEY"] = "S3RVER",
                ["ACCESS_KEY_ID"] = "S3RVER",
                ["https://hooks.slack.com/services/…"] = $"slack+{receiverUrl}alert",
                ["https://hc-ping.com/…"] = $"{receiverUrl}heartbeat",
            },
        };

    private async Task PrepareServers(Guide guide)
    {
        await guide.Follow("Connect the private network");
        await guide.Follow("Mount the data disk");
        // The reader confirms the host keys in this section, and hapg must not need any other.
        await Shell.Bash("echo 'StrictHostKeyChecking accept-new' >>$work/config");
        await guide.Follow("Install Docker");
        await Shell.Bash("sed --in-place s/accept-new/yes/ $work/config");
        await guide.Follow("Restrict the ports");
        guide.Values["TOKEN"] = (await guide.Follow("Create the swarm", until: "swarm join ")).Trim();
        await guide.Follow("Create the swarm", until: "node ls");
        await Shell.Bash("await '[[ $(docker node ls | grep -c Ready) == 3 ]]'");
        await guide.Follow("Create the swarm");
    }

    /// <summary>This machine serves as the application server.</summary>
    private async Task ConnectApplication(Guide guide)
    {
        await Shell.Bash("tests/lab/lab.sh firewall off");
        await Shell.Bash(
            InSession(
                """
                cp ~/.config/hapostgres/orders/tls/ca.crt .
                sed -n 's/^ROLE_SHOP_PASSWORD=/*:*:*:shop:/p' ~/.config/hapostgres/orders/.env | install --mode 600 /dev/stdin ~/.pgpass
                """
            )
        );
        await guide.Follow("Connect an application");
        await Shell.Bash("tests/lab/lab.sh firewall on");
    }

    /// <summary>The guide's rules must block a stranger. The rules and their systemd file must match the general procedure.</summary>
    private async Task CheckFirewall()
    {
        const string List = "on node1 sh -ec 'nft list table inet hapostgres; cat /etc/systemd/system/docker.service.d/hapostgres.conf'";
        string rules = await Shell.Bash(List);
        Shell.Variables["scan"] = FirewallProcedure.Scan;
        Shell.Variables["procedure"] = FirewallProcedure.Steps(3, $"{Subnet}.11,{Subnet}.12,{Subnet}.13", Shell.Lab.ThisMachine);

        await Shell.Bash("on node1 bash -euc \"$scan\"", FirewallProcedure.Restricted);
        await Shell.Bash("on node1 env SYSTEMD_OFFLINE=1 bash -euc \"$procedure\"");
        Assert.Equal(rules, await Shell.Bash(List));
        await Shell.Bash("on node1 systemd-analyze verify --recursive-errors=no docker.service");
    }
}
