title: A drain that never ends
topic: Scheduling
level: 2
symptom: |
  node-2 needs a new kernel, so it must be emptied and must not accept new pods. But `kubectl drain node-2` never
  finishes. At least one shop pod must be protected from such maintenance at all times.
steps:
  - wait: node node-2 Ready
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            terminationGracePeriodSeconds: 2
            affinity:
              nodeAffinity:
                preferredDuringSchedulingIgnoredDuringExecution:
                  - weight: 100
                    preference:
                      { matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [node-2] }] }
            containers:
              - name: app
                image: kubelab/app:1
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - apply:
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: { name: web }
      spec: { minAvailable: 2, selector: { matchLabels: { app: web } } }
  - wait: deployment web runs 2
check:
  - goal: No shop pod is on node-2.
    expect: pods web count 0 on node-2
  - goal: node-2 accepts no new pods.
    expect: { object: node/node-2, path: ".spec.unschedulable", equals: true }
    otherwise: node-2 still accepts new pods
  - goal: The next drain will not be stuck.
    expect: { object: pdb/web, path: ".status.disruptionsAllowed", atLeast: 1 }
    otherwise: no shop pod can be evicted, or their protection was removed
  - goal: The shop is still protected.
    expect: { object: pdb/web, path: ".status.desiredHealthy", atLeast: 1 }
    otherwise: all shop pods could be evicted at once
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
hints:
  - |
    Run `kubectl drain node-2 --ignore-daemonsets --timeout=10s`, and read its messages.
  - |
    Look at ALLOWED DISRUPTIONS in `kubectl -n exercise get poddisruptionbudgets`.
  - |
    The budget requires 2 of 2 pods to be available. Lower it or add a replica, and drain again.
solution: |
  kubectl -n exercise patch poddisruptionbudget web -p '{"spec":{"minAvailable":1}}'
  kubectl drain node-2 --ignore-daemonsets
right:
  - |
    kubectl -n exercise scale deployment/web --replicas=3
    kubectl -n exercise rollout status deployment/web
    kubectl drain node-2 --ignore-daemonsets
wrong:
  - |
    kubectl -n exercise delete pdb web
    kubectl drain node-2 --ignore-daemonsets
explanation: |
  A drain asks the API to evict each pod, and the API rejects an eviction that would violate a PodDisruptionBudget. If
  `minAvailable` equals the number of replicas, no pod can ever be evicted. A budget limits only evictions. It does
  not protect against `kubectl delete pod` or a node failure.
