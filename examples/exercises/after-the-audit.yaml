title: After the security audit
topic: Services
level: 2
symptom: |
  The auditors required that only the shop can reach the database, and certainly not the `guest` pods. Someone set
  that up. Now every page of `web` returns an error, although all pods are ready.
steps:
  - apply: manifests/db.yaml
  - apply: manifests/shop.yaml
  - apply: manifests/service.yaml
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: guest }
      spec:
        replicas: 1
        selector: { matchLabels: { app: guest } }
        template:
          metadata: { labels: { app: guest } }
          spec:
            terminationGracePeriodSeconds: 2
            containers:
              - name: app
                image: kubelab/app:1
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - apply:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: db }
      spec:
        podSelector: { matchLabels: { app: db } }
        ingress:
          - from: [{ podSelector: { matchLabels: { app: web } } }]
            ports: [{ port: 5432 }]
  - wait: deployment db runs 1
  - wait: deployment web runs 2
  - wait: deployment guest runs 1
  - wait: service web fails
check:
  - goal: The Service web responds through every node.
    expect: service web answers
  - goal: guest cannot reach the database.
    expect: policies deny guest to db:8080
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The shop still uses its database.
    expect: deployment web sets UPSTREAM to http://.+:5432/?
    otherwise: web is no longer configured to use the database
  - goal: Only the shop may reach the database.
    expect: policies allow only web to db:8080
    otherwise: the shop is blocked, or other pods can also connect
hints:
  - |
    `kubectl -n exercise logs deployment/web` shows which connection fails. `kubectl -n exercise get networkpolicy db -o
    yaml` shows what is allowed.
  - |
    Follow the connection through `kubectl -n exercise get service db -o yaml`. At which port does it arrive?
  - |
    The policy must specify the pod's port, 8080, not the Service's port.
solution: |
  kubectl -n exercise patch networkpolicy db --type=json -p '[{"op":"replace","path":"/spec/ingress/0/ports/0/port","value":8080}]'
right:
  - kubectl -n exercise patch networkpolicy db --type=merge -p '{"spec":{"ingress":[{"from":[{"podSelector":{"matchLabels":{"app":"web"}}}]}]}}'
wrong:
  - kubectl -n exercise patch networkpolicy db --type=merge -p '{"spec":{"ingress":[{"from":[{"podSelector":{"matchLabels":{"app":"web"}}},{"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"default"}}}]}]}}'
  - kubectl -n exercise delete networkpolicy db
explanation: |
  The NetworkPolicy allowed port 5432, which only the Service uses. NetworkPolicies are not aware of Services: they
  apply to the connection that arrives at the pod, here on port 8080. Once a policy selects a pod for ingress,
  everything that no policy allows is blocked. The probes still passed, because a pod's own node can always reach it.
