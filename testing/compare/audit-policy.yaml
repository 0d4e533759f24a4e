# Both apiservers have this policy. It selects the requests of the scenario api-audit-log.
apiVersion: audit.k8s.io/v1
kind: Policy
omitManagedFields: true
rules:
  - level: None
    userGroups: [system:serviceaccounts]
  - level: None
    users: [system:kube-controller-manager, system:kube-scheduler, system:apiserver]
  - level: RequestResponse
    namespaces: [api-audit-log]
    resources: [{ resources: [configmaps] }]
  - level: Request
    namespaces: [api-audit-log]
    resources: [{ resources: [pods, "*/status"] }]
    omitStages: [RequestReceived]
  - level: Metadata
    namespaces: [api-audit-log]
    resources: [{ resources: [secrets, endpoints, namespaces] }, { group: apps }]
    omitStages: [RequestReceived]
  - level: Metadata
    nonResourceURLs: [/livez/lo*]
