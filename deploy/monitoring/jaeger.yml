# Jaeger 2 for docker-compose.yml (profile `tracing`): it receives OTLP, and keeps the traces in memory.
service:
  extensions: [basicauth, jaeger_storage, jaeger_query]
  pipelines:
    traces: { receivers: [otlp], exporters: [jaeger_storage_exporter] }

receivers:
  otlp:
    protocols:
      http: { endpoint: "0.0.0.0:4318" }

exporters:
  jaeger_storage_exporter: { trace_storage: traces }

extensions:
  jaeger_storage:
    backends:
      traces:
        memory: { max_traces: 50000 }
  # The `set-up` container writes this file.
  basicauth:
    htpasswd: { file: /pki/htpasswd }
  jaeger_query:
    storage: { traces: traces }
    grpc: { endpoint: "127.0.0.1:16685" }
    http:
      endpoint: "0.0.0.0:16686"
      auth: { authenticator: basicauth }
      # Without this header, a browser does not ask for the password.
      response_headers: { WWW-Authenticate: Basic realm="Jaeger" }
