no-client-timeout:
  title: The client waits for a response forever
  source: https://github.com/kubernetes/kubernetes/issues/124290
  twin: custom-client
  row: freeze
  rule: recovers
  causes: [no-timeout]
  patch:
    scenario: { client: { env: { TIMEOUT_MS: "0" } } }

never-reconnects:
  title: The client connects only once
  source: https://github.com/n8n-io/n8n-hosting/pull/124
  twin: custom-client
  row: crash
  rule: recovers
  causes: [no-reconnect@web]
  patch:
    scenario: { client: { env: { CONNECT: once } } }
