# Loki for docker-compose.yml (profile `monitoring`): one process, with its data in the volume `loki`.
# history-0 sends lines to http://loki:3100/otlp/v1/logs. No port is published, and Grafana is the only reader.
auth_enabled: false

analytics:
  reporting_enabled: false

server:
  http_listen_port: 3100
  log_level: warn

common:
  instance_addr: 127.0.0.1
  path_prefix: /loki
  replication_factor: 1
  ring:
    kvstore: { store: inmemory }
  storage:
    filesystem: { chunks_directory: /loki/chunks, rules_directory: /loki/rules }

# OTLP needs structured metadata, which needs this index and schema. Retention needs this period.
schema_config:
  configs:
    - from: "2025-01-01"
      store: tsdb
      schema: v13
      object_store: filesystem
      index: { prefix: index_, period: 24h }

limits_config:
  allow_structured_metadata: true
  # The same retention as in Prometheus.
  retention_period: 48h

compactor:
  working_directory: /loki/compactor
  retention_enabled: true
  delete_request_store: filesystem
