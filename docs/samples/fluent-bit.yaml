# /etc/fluent-bit/orders.yaml
parsers:
  - name: severity
    format: regex
    regex: '(?i)^(?:[-\d]+ [\d:.,]+ (?:\w+ \[\d+\] (?:\S+@\S+ )?|P\d+ +)?|P\d+ +|\{"level":"|(?:time|ts)=\S+ level=|\[|Server \S+ is |backend \S+ )(?:(?<error>ERROR|FATAL|D?PANIC|CRITICAL|ALERT|EMERG|has no server)|(?<warning>WARN|DOWN)|(?<info>[A-Z]))'

multiline_parsers:
  - name: message
    type: regex
    flush_timeout: 1000
    rules:
      - { state: start_state, regex: '/^/', next_state: more }
      - state: more
        regex: '/^(?:\s|$|Traceback |[\w.]+(?:Error|Exception):|[-\d]+ [\d:.]+ \w+ \[\d+\] (?:\S+@\S+ )?(?:DETAIL|HINT|QUERY|CONTEXT|LOCATION|STATEMENT|BACKTRACE):  )/'
        next_state: more

pipeline:
  inputs:
    - name: tail
      path: /var/lib/docker/containers/*/*-json.log
      tag: docker.<id>
      tag_regex: '(?<id>[0-9a-f]{64})-json\.log$'
      multiline.parser: docker
      read_from_head: true
      db: /var/lib/fluent-bit/orders.db
  filters:
    - { name: multiline, match: 'docker.*', multiline.key_content: log, multiline.parser: message }
    - { name: parser, match: 'docker.*', key_name: log, parser: severity, reserve_data: true, preserve_key: true }
    - { name: lua, match: 'docker.*', script: /etc/fluent-bit/orders.lua, call: describe }
  outputs:
    - name: loki
      match: 'docker.*'
      host: loki.example.com
      port: 3100
      label_keys: $cluster,$service,$member,$severity
      drop_single_key: raw
