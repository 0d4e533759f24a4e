single-replica:
  title: The Deployment has one replica
  twin: hardened
  row: freeze
  rule: recovers
  causes: [single-replica@web]
  patch:
    Deployment/web: { spec: { replicas: 1 } }

same-node:
  title: All replicas run on one node
  source: https://updates.moonlightwork.com/outage-post-mortem-87370
  twin: hardened
  row: power-off
  rule: recovers
  causes: [replicas-on-one-node@web]
  patch:
    pod/web:
      topologySpreadConstraints: null
      affinity:
        podAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: web } } }
