using HAPostgres.Artifacts.Monitoring;

namespace HAPostgres.Pages;

/// <summary>How Prometheus gets the metrics of a cluster, and what to do about each of its alerts.</summary>
internal static class MonitoringPage
{
    public static string Write()
    {
        ClusterTopology example = ManifestCompiler
            .Compile(
                new ManifestFile(
                    "cluster.hapg.json",
                    """
                    {
                      "name": "orders", "monitoring": { "statusPage": true }, "hosts": ["a", "b", "c"],
                      "backup": { "repositories": [{ "host": "c" }] }
                    }
                    """
                )
            )
            .Topology!;
        string page = """
            # Monitoring

            Prometheus gets metrics of PostgreSQL, Patroni, etcd, PgBouncer, HAProxy, disks, certificates and backups, and alerts with the limits of your manifest. Off by default.
            To look at a cluster without any of it there is a [page](#status-page) of the program itself.

            ## Switch it on

            1. Write one of the two into the manifest, and build:
               - `"monitoring": { "prometheus": "c" }` where you have no Prometheus: host `c` [runs it](#prometheus-of-the-stack), with Alertmanager;
               - `"monitoring": { "enabled": true }` where you have one.
            2. Build the images `hapostgres/metrics` and, for the first, `hapostgres/prometheus`: `artifacts/orders/images/build.sh metrics prometheus`, on each host or with `--push`.
            3. `setup`, then `deploy`: proxies and poolers restart one after the other, and backup repositories; members of PostgreSQL and etcd do not.
            4. Give a Prometheus of your own the directory `artifacts/orders/monitoring`, and put two files beside `prometheus.yml`: `ca.crt` from `tls/` of the secrets directory, and `password` with the value
               of `HAPOSTGRES_METRICS_PASSWORD` in its `.env`. That password can only [read metrics](#endpoints).

            | file | what it is |
            |---|---|
            | `prometheus.yml` | a whole configuration, with every member of the cluster as a target |
            | `prometheus.swarm.yml` | the same by [Docker's service discovery](#service-discovery) |
            | `rules.yml` | the alerts below |
            | `alerts.md` | what to do about each alert. Name the address at which you show it, `"monitoring": { "alertPage": "https://…/alerts.md" }`, and each alert has a link to its entry |
            | `alertmanager.example.yml` | an example: critical alerts at once, the others in working hours; without receivers |
            | `dashboard.json`, `dashboard-….json` | the cluster at a glance, and PostgreSQL, connections, failover and backups: for Grafana 10 or later, by Dashboards, New, Import |

            **A Prometheus that is there already** takes the one entry of `scrape_configs` and the path of `rules.yml` under `rule_files`. Every series has the labels `cluster`, `component`, `host` and
            `instance`, and every alert asks for its own cluster, so that one Prometheus can watch several. After a change of the manifest, build, and give it the new files.

            Prometheus may run anywhere from where it reaches `haproxy.statsPort` (7000) of the hosts by the names in the manifest. Keep it off the cluster's hosts: it would be lost with them.

            ## Service discovery

            With the entries of `prometheus.swarm.yml` in the place of those of `prometheus.yml`, Prometheus asks a manager for the swarm's
            nodes (`dockerswarm_sd_configs`) and takes those with the cluster's node labels, by their addresses. It needs no names of hosts,
            follows a host that is replaced, and finds a member that is added under its usual name. Only the label `job` differs.

            The file names the socket `/var/run/docker.sock`. Access to it gives full control of the swarm, and Prometheus accepts connections, so
            replace it with the address of a proxy that allows only `GET /nodes`. The stack's own Prometheus does not use this file or the socket.
            A host that has a proxy and nothing else is known by its node's host name.

            ## Prometheus of the stack

            | address | what is there |
            |---|---|
            | `https://HOST:7000/prometheus/` | Prometheus: its graphs, targets and alerts |
            | `https://HOST:7000/alertmanager/` | the API of Alertmanager, for `amtool` and Grafana. Debian's package has no page |

            HOST is any host with a proxy, and the login that of the status page. Nothing but silences can be changed there, and no other port is published.

            **Who is told.** Nobody, until Alertmanager has your receivers. Their credentials make its configuration a secret:

            ```
            cp artifacts/orders/monitoring/alertmanager.example.yml alertmanager.yml    # and put your receivers in
            docker secret create orders-alertmanager-1 alertmanager.yml
            ```

            Name the secret in the manifest, `"secrets": { "names": { "alertmanager.yml": "orders-alertmanager-1" } }`, then build and `deploy`. Another configuration is another secret.

            Alertmanager verifies HTTPS and STARTTLS receivers with Debian's CA certificates.

            **Silence an alert** in Grafana, or on the host that runs Alertmanager:

            ```
            docker exec $(docker ps --quiet --filter name=orders_prometheus) amtool silence add alertname=BackupLate --duration=8h --author=me --comment='the bucket moves'
            ```

            **What it keeps** is in `/var/lib/prometheus/orders` of its host: 15 days (`retention`), and no more than 5GB or a tenth of the disk (`maxSize`). `remove --all-data` deletes it.

            **With its host the alerts are lost**, and nobody is told. Let something outside ask `https://HOST:7000/prometheus/-/healthy`, or name a host that runs no member.

            ## Grafana

            **In the stack.** Name an image that the host of Prometheus can pull, then build, `setup` and `deploy`:

            ```json
            "monitoring": { "prometheus": { "host": "c", "grafana": "grafana/grafana:12.2.0" } }
            ```

            `https://HOST:7000/grafana/` shows the dashboards, with the login of the status page. It keeps nothing, and nothing can be saved in it. The image needs `curl`, as Grafana's own
            have from 10 on.

            **This has not run with Grafana itself**, of which Debian has no package. A stand-in has shown that it gets its files, that the
            proxies reach it, and that its data source leads to Prometheus. For the same reason there is no picture of a dashboard here. If
            it does not start, `deploy` fails and `logs grafana` shows why; the cluster runs without it.

            **A Grafana of your own**, from 10 on, takes the dashboards of `artifacts/orders/monitoring` and the Prometheus above by these two files:

            ```yaml
            # /etc/grafana/provisioning/datasources/orders.yml
            apiVersion: 1
            datasources:
              - name: orders
                type: prometheus
                url: https://a:7000/prometheus
                basicAuth: true
                basicAuthUser: admin
                jsonData: { tlsAuthWithCACert: true, timeInterval: 15s }
                secureJsonData: { basicAuthPassword: '$__file{/run/secrets/haproxy_stats_password}', tlsCACert: '$__file{/run/secrets/ca.crt}' }
            ```

            ```yaml
            # /etc/grafana/provisioning/dashboards/orders.yml
            apiVersion: 1
            providers:
              - name: orders
                type: file
                options: { path: /var/lib/grafana/dashboards }    # with dashboard*.json in it
            ```

            ## Endpoints

            All are on port 7000 of each proxy and use HTTPS. No other port is published. The user name is `haproxy.statsUser`, with one of two passwords:

            | variable in `.env` | secret | allows |
            |---|---|---|
            | `HAPOSTGRES_METRICS_PASSWORD` | `metrics_password` | `GET` of the paths below |
            | `HAPROXY_STATS_PASSWORD` | `haproxy_stats_password` | the same, and the status pages, Prometheus, silences and Grafana |

            If the swarm does not have the metrics password, `setup` or `deploy` creates it and adds it to `.env`. On another machine, run
            `secrets fetch metrics_password`.

            | path | metrics of |
            |---|---|
            | `/metrics` | this proxy |
            | `/metrics/pgbouncer` | the pooler of this host |
            | `/metrics/patroni/MEMBER`, `/metrics/postgresql/MEMBER` | any member of Patroni |
            | `/metrics/etcd/MEMBER` | any member of etcd |
            | `/metrics/host` | Docker's disk of this host, certificates, version and objectives of the cluster |
            | `/metrics/backup/REPOSITORY` | any backup repository |

            ```
            curl --cacert ca.crt --user admin https://a:7000/metrics/patroni/patroni-a
            ```

            503 means that the member does not answer. [security.md](security.md#metrics) says who reaches what.

            ## Metrics of the cluster itself

            | series | what it is |
            |---|---|
            | `hapostgres_disk_free_bytes`, `hapostgres_disk_size_bytes` | the file system with PostgreSQL's `data`; its `wal`, where that has one of its own; `docker`, with etcd's data, images and logs, of each host with a proxy; a `repository` on a host |
            | `hapostgres_certificate_end_time_seconds` | of each certificate in the swarm's secrets |
            | `hapostgres_backup_end_time_seconds` | of the newest `full` backup, and of the newest of `any` kind; without damaged pages |
            | `hapostgres_verification_passed`, `hapostgres_verification_end_time_seconds`, `hapostgres_restore_duration_seconds` | of the last restore that proved a backup |
            | `hapostgres_due_time_seconds` | since when a `backup` or a `verification` has been due |
            | `hapostgres_failover_limit_seconds` | how long writes may stop after the loss of the leader's host, worked out from the settings |
            | `hapostgres_objective_seconds`, `hapostgres_failover_may_lose` | the manifest's `objectives` |
            | `hapostgres_host_time_seconds` | the clock of each host with a proxy |
            | `hapostgres_version_info` | the version that deployed the cluster |

            What only managers know comes with [`statusPage`](#status-page-of-the-stack), once a minute and as a part of `/metrics/host`:

            | series | what it is |
            |---|---|
            | `hapostgres_deployment_start_time_seconds`, `hapostgres_deployment_done` | when the last deployment that changed the stack began, and whether it has ended well |
            | `hapostgres_drifted_services` | how many services differ from that deployment in their `secrets`, or in other `settings`. Drift of PostgreSQL's settings, roles and databases is seen by `plan` alone |
            | `hapostgres_image_security_updates` | for each running image that has some, as `doctor --updates` last found them |

            What cannot be read has no series, and is never 0. `hapostgres_repository_read_time_seconds` and `hapostgres_host_read_time_seconds` say when backups and Docker's disk were looked at; the
            other disks are looked at when Prometheus asks.

            ## What it costs

            | service | of one processor | memory |
            |---|---|---|
            | `metrics`, on each host with a proxy | 0.7 % | 27 MB |
            | `prometheus` | 1.0 % | 75 MB |
            | `status-collector`, on each manager, while the page is open | not measured | 64 MB |
            | `status`, on each manager, while the page is open | not measured | 13 MB |

            By the engine's own counters over two minutes (`MonitoringServicesTests`, three hosts on two cores of an EPYC). Not in it are
            what PostgreSQL spends on the exporter's queries, and the tenth of a second that the engine takes to start a health check:
            every 30 s for each of these services. The memory of the two status services is one reading of `RssAnon` on the same lab.

            `build/load.sh monitoring` runs `pgbench -S` with and without, nine times 15 s each, in turn. By the medians it has 0.94 of
            the transactions with Prometheus and the leader's host, and 0.98 with all three hosts. That is within the noise of these two
            cores: the runs without monitoring had 5,700 to 10,600 a second. Both measurements had a health check every 10 s.

            ## Slow queries and audit

            | setting | what the members' logs get |
            |---|---|
            | `"postgres": { "slowQueries": "500ms" }` | each statement that takes as long, and the plan of each query (auto_explain) |
            | `"postgres": { "audit": ["ddl", "role"] }` | each statement of these classes, as pgaudit writes it: `AUDIT: SESSION,…` |

            Waits for locks that last a second are logged without either. The members restart one after the other when one of the two is switched on or off, and `audit` needs a new image
            (`images/build.sh patroni`). `logs --grep "duration|AUDIT"` shows the lines.
            [Fluent Bit or Vector](logs.md) sends them, as all logs, to a store of your own.

            ## Status page

            `status --serve` of [the program](commands.md#status) shows the cluster in a browser at <http://localhost:7080/>, until Ctrl-C; `--port` names another port. It shows who leads, replicas with
            timeline and lag, the ways between hosts, what `doctor` finds with its remedies, objectives beside what was measured, connections, backups and certificates. Changes appear by themselves.

            ![The page after the loss of a host: patroni-b leads, with findings, their remedies and the events](status.png)

            - Swarm and Patroni are looked at every second. Where this machine reaches port 7000 of no host, Patroni is asked from inside the cluster, which takes some seconds each time. All else takes
              one-shot services, 14 for three hosts, and is looked at every five minutes; after an event sooner, with a minute between two
              looks. Each part says when it was seen, in UTC.
            - What cannot be seen is marked "Not seen since" with the reason, above what was seen then. It may run or not.
            - The page changes nothing, holds no password, and is served on the loopback interface alone, without a login: every user of this machine can open it. From another one:
              `ssh -L 7080:localhost:7080 manager`.

            ## Status page of the stack

            With `"monitoring": { "statusPage": true }` the same page is at `https://HOST:7000/status/` of every manager that has a proxy, behind the login of HAProxy's status page. Other
            hosts answer 503. Each host with a proxy needs the image `hapostgres/cli` (`images/build.sh cli`); then `setup` and `deploy`.

            - The service `status-collector` has the Docker socket of its manager and writes files. It accepts no connections. The service
              `status` serves those files without privileges. See [security.md](security.md#metrics).
            - It looks only while a browser shows the page, so its events begin when it is opened.
            - After the loss of the leader's host the others show the next leader 1.0 to 1.5 s after it takes clients, and the pages of that
              host say within 11 s that their connection is lost (`StackPageTests`: ten browsers, one run).
            - The collector restarts with every change of the manifest, last of all services. Clients of PostgreSQL do not notice.

            ## Traces of commands

            The program sends each command as one trace of OpenTelemetry to the collector that the standard variables name:

            ```
            export OTEL_EXPORTER_OTLP_ENDPOINT=http://collector:4318 OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf
            dotnet run --project deploy -- deploy --yes
            ```

            | span | its attributes |
            |---|---|
            | the command, such as `deploy` | `hapostgres.cluster` |
            | each part that the command's summary lists, such as `check`, `apply`, `wait` | |
            | each numbered step that `plan` shows, such as `patroni-c restarts`, until its member is healthy again | `hapostgres.member`, `hapostgres.reason` |

            - The status of each is `Ok`, or `Error` with the message that the command shows.
            - `service.name` is `hapostgres` unless `OTEL_SERVICE_NAME` says otherwise. `OTEL_RESOURCE_ATTRIBUTES` are added.
            - A collector that does not answer delays the end of a command by 3 s at most. A line says so, and the exit code stays the same.
            - Code that uses [the library](commands.md) gets the parts and steps in its own traces by `AddSource("HAPostgres")`.

            ## Alerts

            The limits below are those of three hosts with a repository and `statusPage`. Those of a cluster are in its `alerts.md`. Commands are those of the program
            ([commands.md](commands.md)).

            Each is tried with series in which it fires and others in which it stays silent (`promtool test rules`). Every critical one
            has fired in a real Prometheus for its real cause; for `WraparoundNear` `pg_resetwal` stands for the transactions. A leader that
            ended was told after 84 s, a host that was cut off after 75 s (`AlertTests`, one run each). Thirty minutes of writes and a
            deployment that restarted every member fired none (`StackPageTests`, one run).


            """.ReplaceLineEndings("\n");
        return page + AlertPage.Entries(example, "###");
    }
}
