title: A greeting that stops the shop
topic: Configuration
level: 1
symptom: |
  We moved the shop's greeting into the ConfigMap `settings`, so that marketing can change it. Since then, the pods of
  `web` do not start. The ConfigMap exists, I have checked that twice.
steps:
  - apply:
      apiVersion: v1
      kind: ConfigMap
      metadata: { name: settings }
      data: { greeting: Welcome }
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
                env: [{ name: MESSAGE, valueFrom: { configMapKeyRef: { name: settings, key: message } } }]
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - wait: pods web count 2
check:
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The greeting still comes from the ConfigMap.
    expect: { object: deployment/web, path: ".spec.template.spec.containers[0]", matches: settings }
    otherwise: the container does not refer to the ConfigMap
  - goal: The shop gets the greeting.
    expect: deployment web sets MESSAGE to .+
    otherwise: the variable MESSAGE has no value
hints:
  - |
    Read the Events in `kubectl -n exercise describe pods`.
  - |
    Compare the container's `env` with `kubectl -n exercise get configmap settings -o yaml`.
  - |
    The pod refers to the key `message`, but the ConfigMap has `greeting`. Change either of them.
solution: |
  kubectl -n exercise patch configmap settings -p '{"data":{"message":"Welcome"}}'
right:
  - kubectl -n exercise patch deployment web -p '{"spec":{"template":{"spec":{"containers":[{"name":"app","env":[{"name":"MESSAGE","valueFrom":{"configMapKeyRef":{"key":"greeting"}}}]}]}}}}'
wrong:
  - kubectl -n exercise patch deployment web -p '{"spec":{"template":{"spec":{"containers":[{"name":"app","env":[{"name":"MESSAGE","valueFrom":{"configMapKeyRef":{"optional":true}}}]}]}}}}'
explanation: |
  The pod referred to a key that the ConfigMap did not have. The kubelet looks such values up just before it creates the
  container, and reports CreateContainerConfigError if one is missing. It keeps trying, so the same pods start once the
  key exists.
