title: It worked in the old cluster
topic: Scheduling
level: 2
symptom: |
  We are moving to this cluster, whose nodes all have fast SSDs and plenty of room. The manifest of `web` is unchanged,
  but here its pods stay Pending.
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
            nodeSelector: { disk: ssd }
            containers:
              - name: app
                image: kubelab/app:1
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - wait: pods web count 2
check:
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
hints:
  - |
    Read the scheduler's Event in `kubectl -n exercise describe pods`.
  - |
    Compare the pod's `nodeSelector` with `kubectl get nodes --show-labels`.
  - |
    Add the label to the nodes, or remove the selector. Either fix is correct here.
solution: |
  kubectl label nodes --all disk=ssd
right:
  - kubectl -n exercise patch deployment web --type=json -p '[{"op":"remove","path":"/spec/template/spec/nodeSelector"}]'
wrong:
  - |
    kubectl -n exercise delete deployment web
    kubectl -n exercise create deployment web --replicas=2 --image=pause
explanation: |
  The pods require a node with the label `disk=ssd`. Kubernetes does not know what an SSD is: someone had set this
  label in the old cluster. When a node changes, the scheduler retries the pending pods, so you do not need to replace
  them.
