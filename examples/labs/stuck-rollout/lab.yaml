title: The stuck rollout
goal: >-
  A new version of a Deployment uses an image that does not exist. The old pods keep running, and after its progress
  deadline the Deployment reports that it is stuck. You can roll back, even if the active controller-manager is killed
  during the rollback.
show: [controller-manager, kubelet, nodes, pods]
look:
  - kubectl rollout status deployment/web -n stuck-rollout
  - kubectl describe deployment web -n stuck-rollout
  - kubelab verdict # what the controllers have not finished, and why
steps:
  - wait: ready
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: stuck-rollout } }
  - apply: web.yaml
  - wait: pods stuck-rollout/web ready 3
  - apply: typo.yaml
    lesson:
      highlight: [pod/web]
      explain: >-
        A Deployment has three working pods. Next, a new version is applied. Its image name has a typo, so no node can
        start it.
      ask: How many of the old pods will be deleted?
      answer: >-
        None. With three replicas, a maxUnavailable of 25% is rounded down to 0, so an old pod is deleted only when a
        new one is available. After progressDeadlineSeconds, the Deployment reports ProgressDeadlineExceeded.
        Kubernetes does not roll back automatically.
  - expect:
      object: deployment/web
      namespace: stuck-rollout
      path: '{.status.conditions[?(@.type=="Progressing")].reason}'
      equals: ProgressDeadlineExceeded
      within: 30s
  - expect:
      object: deployment/web
      namespace: stuck-rollout
      path: .status.availableReplicas
      atLeast: 3
      for: 2s
  - expect: verdict watching
  - apply: web.yaml
    lesson:
      highlight: [controller-manager]
      explain: >-
        Next, the old version is applied again. At the same time, the controller-manager that would carry this out is killed.
      ask: Who finishes the rollout?
      answer: >-
        The standby controller-manager. All progress is stored in the API: the old ReplicaSet still exists, and the
        new leader scales the broken ReplicaSet to 0.
  - fault: { kind: kill, target: active controller-manager }
  - wait:
      object: deployment/web
      namespace: stuck-rollout
      path: '{.status.conditions[?(@.type=="Progressing")].reason}'
      equals: NewReplicaSetAvailable
  - expect: pods stuck-rollout/web ready 3 within 20s
  - expect: pods stuck-rollout/web count 3 within 20s
  - wait: ready
  - wait: verdict clean
