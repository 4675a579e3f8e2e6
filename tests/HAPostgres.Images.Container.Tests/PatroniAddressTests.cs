namespace HAPostgres.Images.Tests;

/// <summary>Where the image's Patroni looks for others: a task that Swarm replaced has another address under the same name.</summary>
public class PatroniAddressTests
{
    /// <summary>Patroni's way to connect, once it has made its client of etcd.</summary>
    private static readonly string s_connect = $$"""
        import socket
        from hapg_agent.patches import hapostgres_addresses
        import urllib3.util.connection
        from patroni.dcs.etcd3 import Etcd3

        class Client:
            machines = ['http://etcd']
            def __init__(self, config, resolver): pass

        class Store(Etcd3):
            def __init__(self): pass
            def set_socket_options(self, sock, options): pass

        # A busy machine must not make a lookup count as hung.
        hapostgres_addresses.LOOKUP_SECONDS = 60
        Store().get_etcd_client({'host': 'etcd:{{Example.Topology.Etcd.ClientPort}}'}, Client)
        """;

    [Fact]
    public async Task Members_and_etcd_are_looked_up_for_every_connection()
    {
        ClusterTopology topology = Example.Topology;
        string output = await RunAsync(
            $$"""
            lookups = []
            def lookup(host, port, *rest):
                lookups.append(host)
                return [(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_TCP, '', ('127.0.0.1', port))]
            socket.getaddrinfo = lookup
            # Nobody listens: what counts is where Patroni would have gone.
            for address in [('member', {{topology.Patroni.RestPort}}), ('etcd', {{topology.Etcd.ClientPort}})] * 2:
                try:
                    urllib3.util.connection.create_connection(address, timeout=1)
                except OSError:
                    pass
            print(' '.join(lookups))
            """
        );

        Assert.Equal("member etcd member etcd", output.Trim());
    }

    /// <summary>
    /// After hosts have lost each other, Swarm's DNS lacks names for up to a minute. A leader that did not reach etcd just then gave up its
    /// role.
    /// </summary>
    [Fact]
    public async Task A_member_whose_name_is_gone_is_reached_at_its_last_address()
    {
        string output = await RunAsync(
            """
            listener = socket.create_server(('127.0.0.1', 0))
            names = {'member': '127.0.0.1', '127.0.0.1': '127.0.0.1'}
            def lookup(host, port, *rest):
                if host not in names:
                    raise socket.gaierror(socket.EAI_AGAIN, 'Temporary failure in name resolution')
                return [(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_TCP, '', (names[host], port))]
            socket.getaddrinfo = lookup
            for _ in range(2):
                print(urllib3.util.connection.create_connection(('member', listener.getsockname()[1]), timeout=1).getpeername()[0])
                names.pop('member', None)
            """
        );

        Assert.StartsWith("127.0.0.1\n127.0.0.1\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_DNS_server_that_does_not_respond_blocks_no_connection_to_a_known_host()
    {
        string output = await RunAsync(
            """
            import signal, threading
            from patroni.dcs import Member
            signal.alarm(60)
            hapostgres_addresses.LOOKUP_SECONDS = 0.1
            address = 'localhost', (listener := socket.create_server(('127.0.0.1', 0))).getsockname()[1]
            urllib3.util.connection.create_connection(address)
            socket.getaddrinfo = lambda *_: threading.Event().wait()
            print(urllib3.util.connection.create_connection(address).getpeername()[0])
            print(Member(0, 'new', None, {'conn_url': 'postgres://new:5432/postgres'}).conn_kwargs({'username': 'replicator'})['host'])
            """
        );

        Assert.Equal("127.0.0.1\nnew\n", output);
    }

    [Fact]
    public async Task Invalid_addresses_of_members_do_not_stop_the_lookups()
    {
        string output = await RunAsync(
            """
            from patroni.dcs import Member
            urls = ['https://[', 'https://', None, *(f'https://empty..label{n}' for n in range(20))]
            hapostgres_addresses.learn([Member(0, 'other', None, {'api_url': url}) for url in urls])
            for host in 'empty..label', '127.0.0.7':
                connection = {'host': host}
                hapostgres_addresses.add_last('other', connection)
                print(connection.get('hostaddr'))
            """
        );

        Assert.Equal("None\n,127.0.0.7\n", output);
    }

    /// <summary>A leader that was cut off has to follow the next one, and has asked nobody before.</summary>
    [Fact]
    public async Task A_member_knows_where_the_others_were_without_having_asked_them()
    {
        string output = await RunAsync(
            """
            import threading, time
            names = {'other': '127.0.0.7', '127.0.0.7': '127.0.0.7'}
            hangs = threading.Event()
            def lookup(host, port, *rest):
                if host == 'slow':
                    hangs.wait()
                if host not in names:
                    raise socket.gaierror(socket.EAI_AGAIN, 'Temporary failure in name resolution')
                return [(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_TCP, '', (names[host], port))]
            socket.getaddrinfo = lookup
            class Member:
                def __init__(self, host):
                    self.api_url = f'https://{host}:8008/patroni'
            hapostgres_addresses.learn([Member('gone'), Member('other')])
            while 'other' not in hapostgres_addresses._last:
                time.sleep(0.01)
            del names['other']
            print(hapostgres_addresses.find('other', 5432)[0][4][0])
            # An engine that hangs holds up nobody: Patroni's own loop goes on.
            for _ in range(3):
                hapostgres_addresses.learn([Member('slow')])
            print('goes on')
            """
        );

        Assert.Equal("127.0.0.7\ngoes on\n", output);
    }

    [Fact]
    public async Task An_unused_etcd_member_is_contacted_and_remembered_at_its_new_address()
    {
        string output = await RunAsync(
            """
            names = {'etcd': '127.0.0.7'}
            resolve = socket.getaddrinfo
            socket.getaddrinfo = lambda host, *rest: resolve(names.get(host, host), *rest, socket.AI_NUMERICHOST)
            hapostgres_addresses.find('etcd', 2379)
            names['etcd'] = '127.0.0.8'
            replaced = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            replaced.bind(('127.0.0.8', 9))
            replaced.settimeout(60)
            hapostgres_addresses.learn([])
            replaced.recv(1)
            names.clear()
            print(hapostgres_addresses.find('etcd', 2379)[0][4][0])
            """
        );

        Assert.Equal("127.0.0.8\n", output);
    }

    /// <summary>
    /// Patroni alone knows the leader's address here, as in a minute in which its name is gone; no program of PostgreSQL finds it by name.
    /// </summary>
    [LongFact]
    public Task A_replica_is_made_and_streams_though_the_leader_s_name_is_gone() =>
        PatroniContainer.Run(
            """
            mkdir /tmp/site && cat >/tmp/site/sitecustomize.py <<'END'
            import socket
            lookup = socket.getaddrinfo
            socket.getaddrinfo = lambda host, *rest: lookup('127.0.0.1' if host == 'm1.internal' else host, *rest)
            END
            export PYTHONPATH=/tmp/site
            member 1 m1.internal
            within 120 leads /tmp/m1 || die "nobody leads"
            ! psql -h m1.internal -U postgres -c '' 2>/dev/null || die "the name leads somewhere"
            member 2
            streams() { [[ $(sql 1 -c 'SELECT count(*) FROM pg_stat_replication') == 1 ]]; }
            within 120 streams || die "no replica streams"
            echo done
            """
        );

    private static async Task<string> RunAsync(string python)
    {
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg17",
            $"python3 - <<'PYTHON'\n{s_connect}\n{python}\nPYTHON",
            new Dictionary<string, string>()
        );
        Assert.True(code == 0, output);
        return output;
    }
}
