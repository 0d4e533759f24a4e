title: A Deployment without pods
topic: Limits and permissions
level: 2
symptom: |
  I took the manifest of `web` from a colleague, who had used it for debugging. The Deployment exists, but `kubectl get
  pods` shows nothing at all. It is an ordinary web server, and the rules of this namespace have to stay.
steps:
  - patch:
      {
        object: namespace/exercise,
        merge: { metadata: { labels: { pod-security.kubernetes.io/enforce: baseline } } },
      }
  - sleep: 1s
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
                securityContext: { capabilities: { add: [SYS_PTRACE] } }
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - wait: { object: deployment/web, path: ".status.conditions", matches: FailedCreate }
check:
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The namespace's rules are still in force.
    expect:
      { object: namespace/exercise, path: ".metadata.labels", matches: 'enforce":"(baseline|restricted)' }
    otherwise: the namespace no longer enforces its Pod Security level
hints:
  - |
    Follow the chain from the Deployment to its ReplicaSet: `kubectl -n exercise describe replicasets`.
  - |
    `kubectl get namespace exercise --show-labels` shows the rule that the pods break.
  - |
    A web server does not need the capability SYS_PTRACE. Remove the `securityContext` with `kubectl -n exercise edit
    deployment web`.
solution: |
  kubectl -n exercise patch deployment web -p '{"spec":{"template":{"spec":{"containers":[{"name":"app","securityContext":null}]}}}}'
right:
  - |
    kubectl -n exercise delete deployment web
    kubectl -n exercise create deployment web --replicas=2 --image=kubelab/app:1
wrong:
  - kubectl label namespace exercise pod-security.kubernetes.io/enforce-
explanation: |
  The namespace enforces the `baseline` Pod Security level, which forbids the SYS_PTRACE capability. Admission
  enforces this for pods, not for pod templates. So the Deployment was accepted, but every pod that its ReplicaSet
  tried to create was rejected.
