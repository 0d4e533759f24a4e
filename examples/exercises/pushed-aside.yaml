title: Pushed aside
topic: Scheduling
level: 2
symptom: |
  The `web` pod disappeared when a colleague started `report`, and its replacement is Pending. The shop needs node-1,
  and must not share it with the report. The report should run somewhere, but must never displace another pod again.
steps:
  - wait: node node-2 Ready
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        strategy: { type: Recreate }
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            terminationGracePeriodSeconds: 2
            nodeSelector: { kubernetes.io/hostname: node-1 }
            affinity:
              podAntiAffinity:
                requiredDuringSchedulingIgnoredDuringExecution:
                  - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: report } } }
            containers: [{ name: app, image: "kubelab/app:1" }]
  - wait: deployment web runs 1
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: report }
      spec:
        strategy: { type: Recreate }
        selector: { matchLabels: { app: report } }
        template:
          metadata: { labels: { app: report } }
          spec:
            terminationGracePeriodSeconds: 2
            nodeSelector: { kubernetes.io/hostname: node-1 }
            priorityClassName: system-cluster-critical
            affinity:
              podAntiAffinity:
                requiredDuringSchedulingIgnoredDuringExecution:
                  - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: web } } }
            containers: [{ name: app, image: "kubelab/app:1" }]
  - wait: deployment report runs 1
check:
  - goal: The shop is running.
    expect: deployment web runs 1 of kubelab/app
  - goal: The shop is on node-1.
    expect: pods web ready 1 on node-1
  - goal: The report is running.
    expect: deployment report runs 1 of kubelab/app
  - goal: The report is on another node.
    expect: pods report count 0 on node-1
  - goal: The report no longer outranks all applications.
    expect: { object: deployment/report, path: .spec.template.spec, matches: '^(?!.*ClassName":"system-)' }
    otherwise: the report still outranks all applications
hints:
  - |
    `kubectl -n exercise get events` shows what removed the pod.
  - |
    Compare `priority` and `nodeSelector` of the two pods.
  - |
    Remove the report's `priorityClassName`, and move the report to node-2.
solution: |
  kubectl -n exercise patch deployment report -p '{"spec":{"template":{"spec":{"priorityClassName":null,"nodeSelector":{"kubernetes.io/hostname":"node-2"}}}}}'
right:
  - |
    kubectl -n exercise scale deployment/report --replicas=0
    kubectl -n exercise rollout status deployment/web
    kubectl -n exercise patch deployment report --type=json -p '[{"op":"remove","path":"/spec/template/spec/priorityClassName"},{"op":"remove","path":"/spec/template/spec/nodeSelector"}]'
    kubectl -n exercise scale deployment/report --replicas=1
wrong:
  - kubectl -n exercise patch deployment report -p '{"spec":{"template":{"spec":{"nodeSelector":{"kubernetes.io/hostname":"node-2"}}}}}'
explanation: |
  The report had a priority class that is meant for cluster components. If such a pod fits on no node, the scheduler
  preempts lower-priority pods to make room. A ResourceQuota scoped to the priority class prevents a namespace from
  using it.
