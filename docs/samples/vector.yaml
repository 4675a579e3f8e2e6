# /etc/vector/orders.yaml
sources:
  containers:
    type: docker_logs
    include_labels: ["com.docker.stack.namespace=orders"]
    multiline:
      start_pattern: '^'
      mode: continue_through
      condition_pattern: '^(?:\s|$|Traceback |[\w.]+(?:Error|Exception):|[-\d]+ [\d:.]+ \w+ \[\d+\] (?:\S+@\S+ )?(?:DETAIL|HINT|QUERY|CONTEXT|LOCATION|STATEMENT|BACKTRACE):  )'
      timeout_ms: 1000

transforms:
  described:
    type: remap
    inputs: [containers]
    source: |
      .cluster = string!(.label."com.docker.stack.namespace")
      .service = replace(string!(.label."com.docker.swarm.service.name"), .cluster + "_", "", count: 1)
      .member = .service
      # Replicated tasks have a slot number, global tasks a node ID.
      if !match(string!(.label."com.docker.swarm.task.name"), r'^[^.]+\.\d+\.') {
        .member = .service + "-" + string!(.host)
      }
      found = parse_regex(.message, r'(?i)^(?:[-\d]+ [\d:.,]+ (?:\w+ \[\d+\] (?:\S+@\S+ )?|P\d+ +)?|P\d+ +|\{"level":"|(?:time|ts)=\S+ level=|\[|Server \S+ is |backend \S+ )(?:(?<error>ERROR|FATAL|D?PANIC|CRITICAL|ALERT|EMERG|has no server)|(?<warning>WARN|DOWN)|(?<info>[A-Z]))') ?? {}
      .severity = if found.error != null {
        "error"
      } else if found.warning != null {
        "warning"
      } else if found.info != null || .service == "haproxy" {
        "info"
      } else {
        "unknown"
      }

sinks:
  loki:
    type: loki
    inputs: [described]
    endpoint: http://loki.example.com:3100
    encoding: { codec: text }
    labels: { cluster: "{{ cluster }}", service: "{{ service }}", member: "{{ member }}", severity: "{{ severity }}" }
