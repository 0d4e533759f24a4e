title: A rolling update under traffic
goal: >-
  A Deployment is updated while clients send requests. No request fails, even though the active controller-manager is
  killed during the rollout. Then a broken version without a readiness probe replaces all pods, and the Service stops
  responding.
show: [controller-manager, nodes, pods, services]
look:
  - kubectl get pods -w -n rolling-update
  - kubectl get endpointslices -w -n rolling-update # the addresses that receive requests
  - kubelab trace --follow --about deployment/web -n rolling-update
steps:
  - wait: ready
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: rolling-update } }
  - apply: web.yaml
  - wait: pods rolling-update/web ready 3
  - wait: service rolling-update/web answers for 2s
  - apply: web-2.yaml
    lesson:
      highlight: [pod/web]
      explain: >-
        Three pods with version 1 serve requests through a Service. Next, version 2 is applied, and the
        controller-manager that replaces the pods is killed. Throughout the rollout, the lab sends requests through
        each node.
      ask: Will a request fail?
      answer: >-
        No. A new pod gets requests only after its readiness probe succeeds, and only then is an old pod terminated.
        The old pod is removed from the Service first, and its preStop hook keeps it serving for another 3 s, until
        every node has seen the change. The standby controller-manager finishes the rollout.
  - fault: { kind: kill, target: active controller-manager }
  - expect: service rolling-update/web answers for 15s
  - wait: { object: deployment/web, namespace: rolling-update, path: .status.updatedReplicas, equals: 3 }
  - wait: pods rolling-update/web count 3
  - apply: broken.yaml
    lesson:
      highlight: [service/web]
      explain: >-
        Next comes version 3. It has a bug: it listens on a different port than the Service expects. Its author has
        also removed the readiness probe.
      ask: Will Kubernetes stop this rollout?
      answer: >-
        No. Without a readiness probe, a pod counts as ready as soon as its process runs. So all working pods are replaced by broken
        ones, and no request succeeds. With the probe, the first new pod would never have become ready, and the old ones would have stayed.
  - expect: service rolling-update/web fails within 60s
  - apply: web-2.yaml
    lesson:
      highlight: [pod/web]
      explain: Next, version 2 is applied again.
  - wait: { object: deployment/web, namespace: rolling-update, path: .status.updatedReplicas, equals: 3 }
  - wait: pods rolling-update/web count 3
  - expect: service rolling-update/web answers within 30s for 3s
  - wait: ready
  - expect: lostWrites == 0
  - wait: verdict clean
