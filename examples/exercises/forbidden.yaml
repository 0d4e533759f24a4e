title: A role that has no effect
topic: Limits and permissions
level: 2
symptom: |
  Our status page `web` runs with the service account `monitor`, and has to list the pods in its namespace. The API
  returns 403 Forbidden, although I wrote a Role for exactly that. Please give it only the permissions it needs.
steps:
  - apply:
      apiVersion: v1
      kind: ServiceAccount
      metadata: { name: monitor }
  - apply:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: { name: pod-reader }
      rules: [{ apiGroups: [""], resources: [pods], verbs: [get, list, watch] }]
  - apply:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: pod-reader }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: pod-reader }
      subjects: [{ kind: ServiceAccount, name: monitor, namespace: default }]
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
            serviceAccountName: monitor
            containers:
              - name: app
                image: kubelab/app:1
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - wait: deployment web runs 2
check:
  - goal: The service account can list pods.
    expect: account monitor may list pods
  - goal: The service account can only read the pods in its namespace.
    expect: account monitor may only list pods
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The status page uses this service account.
    expect: { object: deployment/web, path: .spec.template.spec.serviceAccountName, equals: monitor }
    otherwise: web uses a different service account
hints:
  - |
    Try it yourself: `kubectl -n exercise auth can-i list pods --as=system:serviceaccount:exercise:monitor`.
  - |
    A Role does nothing until it is bound to a subject. Read `kubectl -n exercise get rolebinding pod-reader -o yaml`.
    Ignore the objects called `kubelab-check`, which are used only to check your fix.
  - |
    The binding refers to a service account in another namespace.
solution: |
  kubectl -n exercise patch rolebinding pod-reader -p '{"subjects":[{"kind":"ServiceAccount","name":"monitor","namespace":"exercise"}]}'
right:
  - kubectl -n exercise create rolebinding monitor --role=pod-reader --serviceaccount=exercise:monitor
wrong:
  - kubectl -n exercise create rolebinding view --clusterrole=view --serviceaccount=exercise:monitor
  - kubectl -n exercise create rolebinding admin --clusterrole=admin --serviceaccount=exercise:monitor
explanation: |
  The RoleBinding granted the Role to `monitor` in the `default` namespace, which is a different identity. RBAC does
  not check whether a subject exists. Permissions are evaluated for each request, so the fix needs no restart. Binding
  `admin` would also make the error go away, but anyone who broke into the status page could then read your Secrets.
