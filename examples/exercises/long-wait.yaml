title: Pending pods on idle nodes
topic: Scheduling
level: 1
symptom: |
  The `web` pods are Pending, although the nodes are nearly idle. The shop is tiny: a quarter of a CPU is plenty for
  each pod.
steps:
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
            containers:
              - name: app
                image: kubelab/app:1
                resources: { requests: { cpu: 250, memory: 64Mi } }
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - wait: pods web count 2
check:
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
hints:
  - |
    These pods have no node yet. The scheduler gives its reason in `kubectl -n exercise describe pods`.
  - |
    Compare the pod's requests with `allocatable` in `kubectl get node node-1 -o yaml`.
  - |
    `cpu: 250` means 250 CPUs. A quarter of a CPU is `250m`.
solution: |
  kubectl -n exercise set resources deployment/web --requests=cpu=250m
right:
  - kubectl -n exercise set resources deployment/web --requests=cpu=0.1
wrong:
  - |
    kubectl -n exercise delete deployment web
    kubectl -n exercise create deployment web --replicas=2 --image=pause
explanation: |
  A missing `m` turned 250 millicores into 250 CPUs. The scheduler adds up the requests of the pods on a node and
  compares them with the node's allocatable resources. It does not look at actual usage, so an idle node can be full.
